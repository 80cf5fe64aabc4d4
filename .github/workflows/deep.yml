name: Deep

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  group:
    strategy:
      fail-fast: false
      matrix:
        group:
          - sweeps
          - clusters
          - tools
          - simulation
          - long
          - spec
          - endurance
          - containers
          - package
          - install
          - browser
          - firefox
          - webkit
          - crashes
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      # Otherwise, xtask would compile it.
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-nextest
      # Only root can install the missing packages and mount small disks.
      - run: >-
          sudo env "PATH=$PATH" "RUSTUP_HOME=$HOME/.rustup" "CARGO_HOME=$HOME/.cargo"
          "RUSTUP_TOOLCHAIN=$RUSTUP_TOOLCHAIN" CI=true
          cargo xtask test --only ${{ matrix.group }}
