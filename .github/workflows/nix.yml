# Tries the flake with the real nixpkgs and the real Maelstrom. The gate has only stand-ins for them.
name: nix

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: nix-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  flake:
    strategy:
      fail-fast: false
      matrix:
        # macos-15 runs on ARM, the only processor on which the flake supports macOS.
        os: [ubuntu-24.04, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # This action enables flakes, and fetches nixpkgs with the workflow's token.
      - uses: cachix/install-nix-action@v32
      - run: nix flake check --print-build-logs
      - run: nix run .#challenge-4
        if: ${{ !cancelled() }}
