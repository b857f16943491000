# Runs the tests that depend on details of Effect and Vitest, which may change in any release: the order of fibers, the
# clock of a test node, the codec of folds, the format of logs, and applications of Effect's cluster. The tests of
# Effect's own faults fail once Effect has fixed them. A second job runs the tests that depend on Node's version with
# the newest Node.
name: newest effect and node

on:
  schedule:
    - cron: "23 5 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  newest:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci --no-audit --no-fund
      - run: >-
          npm install --no-save --no-audit --no-fund
          effect@latest @effect/platform-node@latest @effect/vitest@latest vitest@latest
      - run: >-
          npx vitest run --project unit --project exports --project slow --project workbench --project program
          examples test/protocol test/services/codec workbench/test/cli/http/typedClient
          test/challenges/stepSize test/services/transport test/services/node/slips test/services/node/processPipes
          workbench/test/data/LibraryLog workbench/test/exports/vitest/runners
          workbench/test/exports/vitest/fibers workbench/test/exports/vitest/setup workbench/test/world/time/FiberRuntime

  node:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: latest
          cache: npm
      - run: npm ci --no-audit --no-fund
      # The pattern for the guests leaves out the folder `lockstep`, whose programs do not run on Node.
      - run: >-
          npx vitest run --project unit --project program --project workbench --project exports
          test/services/transport workbench/test/world/guests/*.test.ts
          workbench/test/{world/hosts,cli/process,cli/threads,data/Exceptions,data/LibraryLog}
          workbench/test/exports/vitest/{RealWork,TraceText,programs}
