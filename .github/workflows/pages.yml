name: Pages

on:
  workflow_run:
    workflows: [CI]
    types: [completed]
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

# A deployment that has begun must finish.
concurrency:
  group: pages
  cancel-in-progress: false

jobs:
  build:
    # A pull request from a fork can have a branch `main`, too.
    if: >-
      github.event_name == 'workflow_dispatch' ||
      (github.event.workflow_run.conclusion == 'success' && github.event.workflow_run.event == 'push')
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          ref: ${{ github.event.workflow_run.head_sha || github.sha }}
          persist-credentials: false
      - uses: ./.github/actions/rust
      # The group `browser` checks the size. A few bytes too many must not keep a page from its visitors.
      - run: cargo xtask dist --licenses --ignore-budget
      - uses: actions/upload-pages-artifact@v5
        with:
          path: dist

  # This is a separate job, so the build scripts of dependencies cannot publish.
  deploy:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
