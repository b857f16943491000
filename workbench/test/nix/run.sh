#!/usr/bin/env bash
# Checks the flake without nixpkgs and without a binary cache: README.md beside this says what that shows and what not.
#
#   workbench/test/nix/run.sh                    evaluates every output, builds every check, and runs some apps
#   workbench/test/nix/run.sh --update-hashes    writes nix/node-modules-hashes.json anew
set -euo pipefail
cd "$(dirname "$0")/../../.."
root=$PWD

home=$(cd "$(mktemp -d)" && pwd -P)
trap 'chmod -R u+w "$home"; rm -rf "$home"' EXIT

# The only files of this machine that a build sees: copies of the tools that nixpkgs' stdenv has, and their libraries.
kit=$home/kit
libraries=/lib/$(uname -m)-linux-gnu

# Nix with a store of its own, for which it needs neither a daemon nor to be root.
export NIX_STORE_DIR=$home/store NIX_STATE_DIR=$home/var NIX_LOG_DIR=$home/log NIX_CONF_DIR=$home/etc
export NIX_REMOTE=local NIX_USER_CONF_FILES=/dev/null XDG_CACHE_HOME=$home/cache
export NIX_CONFIG="
experimental-features = nix-command flakes
build-users-group =
sandbox = true
sandbox-fallback = false
sandbox-paths = $kit /bin/sh=$kit/bin/bash $libraries=$kit/lib
substituters =
flake-registry =
"

# The build of node_modules sees no configuration of npm, only this.
npm_config_registry=$(npm config get registry)
export npm_config_registry

# The revision of nixpkgs in flake.lock, and a Node 26 of conda-forge that was released shortly before it.
revision=044bfe75bfe4c7bbe043dc17b5e42ea823b84a09
version=26.6.0
if ! grep -q "$revision" flake.lock; then
  echo "flake.lock has another nixpkgs: write its revision and a Node of its time into $0" >&2
  exit 1
fi
mkdir -p "$kit"/{bin,lib}
# patchelf changes Node below, so its file must not be a link into micromamba's cache.
micromamba create --quiet --yes --always-copy --prefix "$kit/node" --channel conda-forge "nodejs=$version"
node=$kit/node/bin/node
dpkg -L bash coreutils diffutils findutils grep gzip sed tar | grep -E '^(/usr)?/bin/.' | xargs cp -Ln -t "$kit/bin" "$(command -v awk)"
{ ldd "$kit"/bin/* "$node" 2>/dev/null || true; } | awk '$3 ~ /^\// && !seen[$1]++ { print $3 }' | xargs cp -L -t "$kit/lib"
cp -L "$libraries"/{ld-linux-*,libdl.so.2,libpthread.so.0,librt.so.1,libutil.so.1} "$kit/lib"
# As in nixpkgs, these programs have their own loader, and a binary from npm finds none. Scripts need no patch.
for program in "$kit"/bin/* "$node"; do
  [ "$(head -c 2 "$program")" = '#!' ] || patchelf --set-interpreter "$kit"/lib/ld-linux-* "$program"
done
ln -s bash "$kit/bin/sh"

# The stub of nixpkgs, told where this machine's programs are.
cp -r workbench/test/nix/nixpkgs "$home/nixpkgs"
# A build gets the certificates that this machine trusts only through `cacert`, as under Nix's daemon.
"$node" -p 'tls.getCACertificates().join("\n")' >"$kit/certificates.pem"
unset NODE_EXTRA_CA_CERTS
"$node" -e 'console.log(JSON.stringify(Object.fromEntries(process.argv.slice(1).map((pair) => pair.split(/=(.*)/s)))))' \
  "bash=$kit/bin/bash" \
  "certificates=$kit/certificates.pem" \
  "node=$node" \
  "npm=$kit/node/lib/node_modules/npm/bin/npm-cli.js" \
  "maelstrom=$root/workbench/test/maelstrom/fake-maelstrom.mjs" \
  "path=$kit/bin" >"$home/nixpkgs/host.json"
standIn=(--offline --override-input nixpkgs "path:$home/nixpkgs")

if [[ ${1-} == --update-hashes ]]; then
  nix/update-hashes.sh "${standIn[@]}"
  exit
fi

# The checkout, without what git ignores: Nix copies all of a folder into its store.
mkdir "$home/glomers"
tar -c --exclude=./.git --exclude=./node_modules --exclude=./tools/inspect/node_modules --exclude=./dist --exclude=./lib --exclude=./store . | tar -x -C "$home/glomers"
flake=path:$home/glomers

# Not a word about each file evaluated, nor that the lock file is not written because its nixpkgs is overridden.
quiet=(--quiet --quiet --quiet)

say() { printf '\n== %s\n' "$*"; }

say "flake.lock is what flake.nix asks for"
nix flake metadata --offline --no-update-lock-file --json "$flake" | grep -o '"lastModified":[^}]*'

say "nix flake show lists every challenge"
nix flake show "${standIn[@]}" "${quiet[@]}" --json "$flake" >"$home/outputs.json"
"$node" workbench/test/nix/everyChallenge.ts "$home/outputs.json"

say "nix flake check evaluates every output"
# Older versions of Nix always check every system, and lack the flag for it.
check=(--no-build)
if nix flake check --all-systems --version >/dev/null 2>&1; then check+=(--all-systems); fi
nix flake check "${standIn[@]}" "${quiet[@]}" "${check[@]}" "$flake"

say "nix flake check builds every check of this system, on Node $("$node" --version)"
nix flake check "${standIn[@]}" --print-build-logs "$flake"

say "nix build installs a glomers that runs without a PATH"
nix build "${standIn[@]}" --out-link "$home/built" "$flake"
PATH="" "$home/built/bin/glomers" --version

say "nix build installs the licences of the bundled packages"
grep '^effect ' "$home/built/share/doc/glomers/LICENSES.txt"

# What is run leaves its results in the folder that it is run in.
cd "$home"

# The stub reports these latencies, so the limits of 3e do not depend on the speed of this machine.
export FAKE_MAELSTROM_LATENCIES=200,400

for command in "workbench -- 1" "challenge-4" "challenge-4 -- --rate 10 --time-limit 1" "challenge-3e" "challenge-6"; do
  say "nix run .#$command"
  # shellcheck disable=SC2086
  nix run "${standIn[@]}" "${quiet[@]}" "$flake#"$command
done

say "nix develop has a Maelstrom whose nodes find Node on the PATH"
nix build "${standIn[@]}" "${quiet[@]}" --out-link "$home/shell" "$flake#devShells.$(uname -m)-linux.default"
PATH=$(<"$home/shell") maelstrom test -w echo --bin "$root/dist/glomers.mjs" --node-count 1 --time-limit 1 -- node 1

say "nix run .#challenge-4 -- --rate fast: Maelstrom gets what follows --, and refuses it"
if nix run "${standIn[@]}" "${quiet[@]}" "$flake#challenge-4" -- --rate fast; then
  exit 1
fi
