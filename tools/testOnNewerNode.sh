#!/usr/bin/env bash
# Runs the tests that depend on the version of Node: those of the guests, the hosts, the command's process, stack traces
# and a node's stdio. It does not use npm's scripts or npx, which would put the checkout's Node 24 first on the PATH.
#
#   tools/testOnNewerNode.sh             uses the Node on the PATH
#   tools/testOnNewerNode.sh <version>   uses that version of npm's package `node`
set -euo pipefail
cd "$(dirname "$0")/.."

if [ $# -gt 0 ]; then
  folder=$(mktemp -d)
  trap 'rm -rf "$folder"' EXIT
  # The package gets its executable from an install script, which npm 12 runs only with this permission.
  echo '{ "allowScripts": { "node": true } }' >"$folder/package.json"
  npm install --prefix "$folder" --no-audit --no-fund --loglevel error "node@$1"
  # The link fails if the executable is missing, so the tests cannot fall back to another Node.
  ln "$folder/node_modules/node/bin/node" "$folder/node"
  PATH="$folder:$PATH"
fi

echo "Testing on Node $(node --version)"
# The pattern for the guests leaves out the folder `lockstep`, whose programs do not run on Node.
node node_modules/vitest/vitest.mjs run --project unit --project program --project workbench --project exports \
  test/services/{transport,testing/TestTransport,testing/makeClockPatient} workbench/test/world/guests/*.test.ts \
  workbench/test/{world/hosts,cli/process,cli/threads,data/Exceptions,data/LibraryLog} \
  workbench/test/exports/vitest/{RealWork,TraceText,programs}
