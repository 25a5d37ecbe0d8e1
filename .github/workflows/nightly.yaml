name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  make:
    strategy:
      fail-fast: false
      matrix:
        target: [test-all, attack, partners, neighbours, apps, matrix, twin, conformance, nodes, gitops]
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - run: .github/make ${{ matrix.target }}
