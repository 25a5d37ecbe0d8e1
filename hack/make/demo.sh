#!/bin/bash
# demo.sh: the demo on the first of these that can run: the embedded cluster, kind, or local processes (Linux).
# ENGINE=none chooses local processes.
# With REGISTRY, it uses the cluster of the current context. KEEP=1 keeps the cluster, or the logs of the local processes.
. "$(dirname "$0")/lib.sh"
cd "$ROOT"
needs packages

# with_engine [kind]: a missing engine is reported before anything is downloaded.
with_engine() {
  hack/make/engine.sh "$@" >/dev/null
  hack/make/npm.sh node hack/images/parts.ts
  exec hack/make/npm.sh node hack/install/demo.ts
}

with_local_processes() {
  packages
  local_env
  trade_memory_for_cpu
  exec node hack/local/main.ts
}

[ -z "${REGISTRY:-}" ] || with_engine
[ "${ENGINE:-} $(uname -s)" != 'none Linux' ] || with_local_processes

if lacks=$(needs cluster 2>&1); then
  echo 'The demo uses the embedded cluster, because this machine can run it.'
  alone demo
  packages
  cluster_fresh demo
  node hack/demo/main.ts
  exit
fi

# The first item of the list, on one line, and without its advice.
lacks=$(tr -s '\n ' ' ' <<<"${lacks#*- }")
echo "The embedded cluster needs ${lacks%% Do: *}"

if [ "$(uname -s)" != Linux ] || [ -n "${ENGINE:-}" ] || hack/make/engine.sh kind >/dev/null 2>&1; then
  echo 'So the demo uses kind. If that fails on Linux, `make demo ENGINE=none` needs no containers.'
  alone demo
  with_engine kind
fi

echo 'kind needs a working Docker with buildx, or Podman. So the demo uses local processes.'
with_local_processes
