#!/bin/bash
## Run `make test`, and the slow and disruptive tests (needs Go)
cd "$(dirname "$0")/../.." || exit
exec hack/make/test.sh --extended
