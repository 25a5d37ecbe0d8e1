#!/bin/bash
## Count the pods of real charts that a policy can manage (PODS=file)
cd "$(dirname "$0")/../.." || exit
# shellcheck disable=SC2086 # a list of files
exec hack/make/npm.sh node test/node-only/coverage/main.ts ${PODS:-}
