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
        suite: [extended, attack, platforms, partners, neighbours, apps, matrix, twin, conformance, nodes, gitops]
        include:
          - { suite: compat, version: 1.37.3 }
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { persist-credentials: false }
      - run: .github/make suite NAME=${{ matrix.suite }} VERSION=${{ matrix.version }}
