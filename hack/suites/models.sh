#!/bin/bash
## Swap models on Triton and MLServer under load
# models.sh: the steps of handle.model on a real Triton and a real MLServer, which are installed once. Needs python3, micromamba or conda, and 3 GB of disk.
. "$(dirname "$0")/../make/lib.sh"
needs packages
packages
cd "$ROOT"
for server in triton triton-pytorch mlserver; do progress "$server" test/third-party/models/install.sh $server; done
node --test --test-concurrency=1 test/third-party/models/*.test.ts
