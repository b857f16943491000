# The gate that `.ci/run` is, begun on every Node that is promised. The tests themselves run on the Node that `npm ci`
# installs, whichever it is begun on; the built program is then tried on the one of the matrix.
name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    name: Node ${{ matrix.node }}
    runs-on: ubuntu-latest
    # The gate takes about half an hour on two cores.
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        node: [20, 22, 24]
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      # With which `.ci/run` checks the flake too. Only root may install it, which a job here is not.
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq --no-install-recommends nix-bin
      - run: bash .ci/run
