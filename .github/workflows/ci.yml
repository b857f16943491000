# Runs the short gate on every change, and the long gate every night and before a release.
name: ci

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "41 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
        with:
          # The tests of upgrades build earlier releases from their commits.
          fetch-depth: 0
          persist-credentials: false
      # The oldest Node that README promises. The tests themselves run on the Node 24 that `npm ci` installs.
      - uses: actions/setup-node@v6
        with:
          node-version: 20
          cache: npm
      - name: Allow user namespaces, which the test of a lock in containers needs
        run: unshare --map-root-user true || sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - name: Run the short gate
        if: github.event_name == 'pull_request' || (github.event_name == 'push' && github.ref_type == 'branch')
        id: short
        run: .ci/run
        env:
          SINCE: ${{ github.event.pull_request.base.sha || github.event.before }}
      - name: Run the long gate
        if: steps.short.outcome == 'skipped'
        run: .ci/run --all
