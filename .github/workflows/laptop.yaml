# What a new user runs, without root and outside the devcontainer.
name: laptop
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { persist-credentials: false }
      # The runner has Docker, kind, kubectl, Go and Node.js.
      - name: Build Helm 4
        run: |
          go -C test/cluster/go/helm build -o "$RUNNER_TEMP/bin/helm" helm.sh/helm/v4/cmd/helm
          echo "$RUNNER_TEMP/bin" >>"$GITHUB_PATH"
      - run: make demo
      - run: kind create cluster --wait 3m
      - run: make install YES=1
      - run: helm test fleet-reload --namespace fleet-reload-system
  npm-test:
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-24.04, macos-15]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { persist-credentials: false }
      - run: npm test
