#!/usr/bin/env bash
# Runs the tests that depend on the version of Node: those of the guests, the hosts, the command's process, stack traces
# and a node's stdio. They run on the Node of the PATH. npm's scripts and npx would put the checkout's Node 26 first.
set -euo pipefail
cd "$(dirname "$0")/.."

echo "Testing on Node $(node --version)"
# The pattern for the guests leaves out the folder `lockstep`, whose programs do not run on Node.
node node_modules/vitest/vitest.mjs run --project unit --project program --project workbench --project exports \
  test/services/transport workbench/test/world/guests/*.test.ts \
  workbench/test/{world/hosts,cli/process,cli/threads,data/Exceptions,data/LibraryLog} \
  workbench/test/exports/vitest/{RealWork,TraceText,programs}
