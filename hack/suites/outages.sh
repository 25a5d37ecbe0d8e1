#!/bin/bash
## Simulate eight large outages that config caused
cd "$(dirname "$0")/../.." || exit
exec hack/make/npm.sh node test/node-only/outages/main.ts
