name: Advisories

# Nothing waits for this workflow: an advisory can appear without any change here.
on:
  schedule:
    - cron: "29 4 * * 1"
  push:
    branches: [main]
    paths: [Cargo.lock, deny.toml]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-deny@0.22.3
      # These are the packages whose code people get.
      - run: |
          for package in cli browser/page browser/recorder-worker own-raft/viewer; do
            cargo deny --locked --manifest-path "crates/$package/Cargo.toml" --exclude-dev check advisories licenses
          done
