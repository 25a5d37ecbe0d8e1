#!/bin/bash
## Run the tests of `make check`, and the slowest ones (needs Go)
cd "$(dirname "$0")/../.." || exit
exec hack/make/all-tests.sh --extended
