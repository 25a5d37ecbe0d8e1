#!/bin/bash
## Check that the tests notice small changes of the planner (ONLY=order)
cd "$(dirname "$0")/../.." || exit
exec hack/make/npm.sh hack/locked-tool.sh test/node-only/mutants stryker run test/node-only/mutants/stryker.config.mjs
