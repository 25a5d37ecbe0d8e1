#!/bin/bash
# demo-fleet.sh: examples/many-clusters on three clusters of its own, which go with it (KEEP=1 keeps them).
. "$(dirname "$0")/lib.sh"
needs go
alone gitops
packages
cd "$ROOT"
. test/third-party/gitops/lib.sh
gitops_tools
three_clusters
node test/third-party/gitops/demo.ts 8>&-
