#!/bin/bash
# demo.sh: the demo on a cluster of its own (KEEP=1 keeps it): the embedded one where that can run, and otherwise kind.
# With REGISTRY, it uses the cluster of the current context.
. "$(dirname "$0")/lib.sh"
if [ -n "${REGISTRY:-}" ] || ! needs cluster 2>/dev/null; then
  [ -n "${REGISTRY:-}" ] || echo 'The demo uses kind. The embedded cluster cannot run here: `make cluster` says why.'
  exec "$ROOT/hack/make/npm.sh" node hack/install/demo.ts
fi
alone demo
packages
cluster_fresh demo
node "$ROOT/hack/demo/main.ts"
