#!/bin/bash
# apps.sh: real programs with and without the label, on a cluster of its own (KEEP=1 keeps it). ONLY="vault nginx-3" picks rows.
. "$(dirname "$0")/lib.sh"
needs go
alone apps
packages
cd "$ROOT"
cluster_fresh apps
progress 'installing the operator' node test/support/install-shared.ts
node test/apps/main.ts
