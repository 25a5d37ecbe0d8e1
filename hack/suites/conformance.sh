#!/bin/bash
## Run Kubernetes' own tests of workloads (ONLY="conformance deployment", needs Go)
# conformance.sh: Kubernetes' own tests without us and with us, on a cluster of its own (KEEP=1 keeps it). test/third-party/conformance/README.md has the variables.
. "$(dirname "$0")/../make/lib.sh"
needs go
alone conformance
packages
cd "$ROOT"
progress "building Kubernetes' tests" test/cluster/go-tool.sh --build conformance
export APISERVER_FLAGS="--feature-gates=MutatingAdmissionPolicy=true \
  --runtime-config=admissionregistration.k8s.io/v1beta1=true ${APISERVER_FLAGS:-}"
trade_memory_for_cpu
# A new node gets the images of the first one, so the others join after the import.
NODES=1 cluster_fresh conform
progress 'the stand-in images' test/cluster/images.sh --name conform conformance-{httpd,httpd-new,agnhost,pause}
NODES=${NODES:-3} progress 'more nodes' add_nodes conform
unset OPERATOR
node test/third-party/conformance/main.ts
