#!/bin/bash
## Test the dashboard in Chromium
# dashboard.sh: the page of `kubectl reload dashboard` in Chromium: on made-up policies, then on a cluster of its own (KEEP=1 keeps it).
. "$(dirname "$0")/../make/lib.sh"
needs cluster
alone dashboard
packages
cd "$ROOT"
hack/make/chromium.sh
node --test --test-timeout=300000 test/third-party/dashboard/page.test.ts
cluster_fresh dash
node --test --test-concurrency=1 --test-timeout=600000 test/third-party/dashboard/real-*.test.ts
