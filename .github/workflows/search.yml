# Looks for new bugs every night, with seeds that the gate does not use.
name: search

on:
  schedule:
    - cron: "41 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  search:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm ci --no-audit --no-fund
      - run: npm run search -- --minutes 60
      - name: Keep the conditions of the swarm test's finds
        if: failure() || cancelled()
        uses: actions/upload-artifact@v7
        with:
          name: finds
          path: store/finds
          if-no-files-found: ignore
