# Tests applications of Effect's cluster on the newest Effect, whose cluster may change in any release. The tests of
# Effect's own faults fail once Effect has mended them, and say what to do then.
name: newest effect

on:
  schedule:
    - cron: "23 5 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  applications:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
          cache: npm
      - run: npm ci --no-audit --no-fund
      - run: npm install --no-save --no-audit --no-fund effect@latest @effect/platform-node@latest
      - run: npx vitest run --project unit --project slow examples workbench/test/exports/vitest/runners
