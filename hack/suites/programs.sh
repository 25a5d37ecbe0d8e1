#!/bin/bash
## Reload nginx, PostgreSQL, Envoy and others (ONLY="programs envoy")
# programs.sh: types the pages of examples/programs, external-config and use-cases on a cluster of its own (KEEP=1 keeps it). ONLY="programs nginx envoy" picks some of them.
. "$(dirname "$0")/../make/lib.sh"
needs cluster
alone programs
packages
cd "$ROOT"
cluster_fresh programs
failed=0
node --test test/third-party/programs/main.ts || failed=1
node --test --test-timeout=900000 test/third-party/programs/profiles.test.ts || failed=1
exit $failed
