#!/bin/bash
# demo.sh: the story of the README on a cluster of its own, which goes with it (KEEP=1 keeps it);
# with REGISTRY or KIND on the one that KUBECONFIG names.
[ -z "${REGISTRY:-}${KIND:-}" ] || exec "$(dirname "$0")/demo-there.sh"
. "$(dirname "$0")/lib.sh"
needs cluster
alone demo
packages
cluster_fresh demo
node "$ROOT/hack/demo/main.ts"
