#!/usr/bin/env bash
# Runs the built program on the oldest Node on which nodes still start, since npm's scripts run on Node 26. The workbench
# continues on Node 26. The nodes of all default strategies start through `env node`, as under Maelstrom.
set -euo pipefail
cd "$(dirname "$0")/.."

oldest=$(mktemp -d)
trap 'rm -rf "$oldest"' EXIT

npm run --silent build
npm install --silent --prefix "$oldest" node@20.0.0

test_on_oldest() {
  # The verdict of lin-kv is unknown unless a compare-and-set succeeds, which twenty operations do not ensure.
  local rate=10
  [ "$1" != lin-kv ] || rate=100
  PATH="$oldest/node_modules/node/bin:$PATH" dist/glomers.mjs test "$1" --bin dist/glomers.mjs --rate "$rate" \
    --time-limit 2 --nemesis= --out "$oldest/$1" -- node "$1"
}
export oldest
export -f test_on_oldest

# Four run at once, because many of them spend ten seconds waiting for their final reads.
# shellcheck disable=SC2016
dist/glomers.mjs list | sed -n 's/^\([a-z0-9][^ ]*\)  .*/\1/p' | grep -vxE '3[de]|lin-kv|append' |
  xargs -n 1 -P 4 bash -c 'test_on_oldest "$0"'

# These challenges run alone: Raft must elect a leader well within the two seconds of the test.
test_on_oldest append
test_on_oldest lin-kv

# So do these: their 25 nodes start at once, and have ten seconds to answer `init`.
test_on_oldest 3d
test_on_oldest 3e
