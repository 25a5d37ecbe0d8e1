# What a new user runs, outside the devcontainer.
name: laptop
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  kind:
    strategy:
      fail-fast: false
      matrix:
        # GitHub's Macs with Apple silicon cannot run the virtual machine that Docker needs.
        system: [ubuntu-24.04, ubuntu-24.04-arm, macos-15-intel]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { persist-credentials: false }
      - name: Start Docker
        if: runner.os == 'macOS'
        run: |
          brew install colima docker docker-buildx
          mkdir -p ~/.docker/cli-plugins
          ln -sf "$(command -v docker-buildx)" ~/.docker/cli-plugins/
          colima start --cpu 4 --memory 8
      # The demo uses the runner's kind, kubectl and Helm, and fetches those that are missing.
      - run: make demo
      - name: Put the pinned kind and Helm on the PATH
        shell: bash
        run: node_modules/.bin/node hack/install/download.ts kind helm | xargs -n1 dirname >>"$GITHUB_PATH"
      - run: kind create cluster --wait 3m --image kindest/node:v1.34.3@sha256:08497ee19eace7b4b5348db5c6a1591d7752b164530a36f855cb0f2bdcbadd48
      - run: make install YES=1
      - run: helm test fleet-reload --namespace fleet-reload-system
  # A container with the default capabilities, and without conda, Go or an engine.
  container:
    strategy:
      fail-fast: false
      matrix:
        user: [root, node]
    runs-on: ubuntu-24.04
    container: { image: "node:20-bookworm", options: --init }
    timeout-minutes: 40
    env:
      RUN_AS: ${{ matrix.user }}
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { persist-credentials: false }
      - run: chown -R "$RUN_AS" .
      - run: runuser -u "$RUN_AS" -- make demo
      - run: runuser -u "$RUN_AS" -- make test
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
