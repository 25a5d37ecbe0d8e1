#!/bin/bash
## Score the gate `errors` on recordings of real programs (RECORDS=name)
cd "$(dirname "$0")/../.." || exit
# shellcheck disable=SC2086 # a list of names
hack/make/npm.sh node test/third-party/judge/main.ts ${RECORDS:-} || exit
for programs in first second; do
  hack/make/npm.sh node test/third-party/judge/first-try.ts $programs || exit
done
