#!/bin/bash
# demo-model.sh: the story of docs/guides/models.md, on a real Triton in the pods of a cluster of its own, which goes with it (KEEP=1 keeps it).
. "$(dirname "$0")/lib.sh"
needs cluster
alone demo-model
packages
progress 'Triton, once on this machine' "$ROOT/test/third-party/models/install.sh" triton
cluster_fresh model
node "$ROOT/hack/demo/model/main.ts" "$("$ROOT/test/third-party/models/install.sh" triton)"
