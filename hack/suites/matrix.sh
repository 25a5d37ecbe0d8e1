#!/bin/bash
## Deliver good and bad changes in every way (ONLY="matrix kustomize crashes")
# matrix.sh: test/on-cluster/matrix on a cluster of its own (KEEP=1 keeps it).
# ONLY="matrix kustomize crashes" picks cells by their words. AT_ONCE=4 runs fewer cells side by side.
. "$(dirname "$0")/../make/lib.sh"
needs cluster
alone matrix
packages
cd "$ROOT"
cluster_fresh matrix
progress 'installing the operator' node test/support/install-shared.ts
OPERATOR=shared node --test --test-reporter=spec test/on-cluster/matrix/matrix.test.ts
