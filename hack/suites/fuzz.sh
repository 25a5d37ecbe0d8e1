#!/bin/bash
## Fuzz the protocol between sidecar and operator (FRAMES=…, SEED=…)
cd "$(dirname "$0")/../.." || exit
export FRAMES=${FRAMES:-1000000} SEED=${SEED:-$(date +%s)}
exec hack/make/npm.sh node --test --test-concurrency=2 'test/node-only/fuzz/*.test.ts'
