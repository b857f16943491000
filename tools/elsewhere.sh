#!/usr/bin/env bash
# Runs `npm ci` and then a command as on another user's machine: in a copy without `.git`, whose path has a space and an
# accent. The PATH has only Node, npm, and a few tools of POSIX that both macOS and Linux have.
set -euo pipefail
cd "$(dirname "$0")/.."

home=$(mktemp -d)
trap 'rm -rf "$home"' EXIT
copy="$home/projects/Mes idées/glomers"
mkdir -p "$copy" "$home/bin"
git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -T - -c | tar -C "$copy" -x
for tool in node npm npx sh chmod env rm; do
  ln -s "$(command -v "$tool")" "$home/bin"
done

(cd "$copy" && export PATH=$home/bin && npm ci --no-audit --no-fund && "$@")

if [ "$(ls "$home/projects")" != "Mes idées" ]; then
  echo "The command wrote outside its folder: $(ls "$home/projects")" >&2
  exit 1
fi
