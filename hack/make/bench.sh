#!/bin/bash
# bench.sh: sizes, counts, times and memory that docs/operations/limits.md promises, as tables. ONLY="plan errors sidecar writes scale tenants link dashboard rollout releases failover webhook external" picks.
# `writes`, `scale`, `tenants`, `link` and `dashboard` run beside a control plane of their own, without a kubelet, `rollout`, `releases`, `failover`, `webhook` and `external` on a whole one (KEEP=1 keeps the last).
. "$(dirname "$0")/lib.sh"
read -ra only <<<"${ONLY:-plan errors sidecar writes scale tenants link dashboard rollout releases failover webhook external}"
picks() { [[ " ${only[*]} " =~ \ ($1)\  ]]; }
if picks 'writes|scale|tenants|link|dashboard|rollout|releases|failover|webhook|external'; then
  needs cluster
  alone bench
  packages
  binaries
else
  needs packages
  packages
fi
cd "$ROOT"
audit="--audit-policy-file=$ROOT/hack/bench/audit-policy.yaml --audit-log-path=$ROOT/dist/bench/audit.log --audit-log-maxsize=1000"
if picks 'writes|scale|tenants|link|dashboard'; then
  mkdir -p dist/bench
  rm -f dist/bench/*.log
  cluster_down bench
  on_exit 'cluster_end bench'
  export APISERVER_FLAGS=$audit
  # The pods are made up, and so are their ReplicaSets: these controllers would replace both.
  KCM_FLAGS=--controllers=-deployment-controller,-replicaset-controller progress 'starting a control plane' test/cluster/up.sh --name bench --control-plane
  cluster_env bench
  # There is no node to run it on: the benches start it as a process of its own, with the rights of the release. It asks for Secrets, too.
  "$HELM" install fleet-reload charts/fleet-reload -n fleet-reload-system --create-namespace --set replicas=0,injection.replicas=0 --set secrets.enabled=true >/dev/null
  "$KUBECTL" delete mutatingwebhookconfiguration fleet-reload >/dev/null # no webhook runs
fi
before=()
for one in "${only[@]}"; do [[ $one =~ ^(rollout|releases|failover|webhook|external)$ ]] || before+=("$one"); done
[ ${#before[@]} = 0 ] || node hack/bench/main.ts "${before[@]}"
picks 'rollout|releases|failover|webhook|external' || exit 0
mkdir -p dist/bench
# The API server's histogram of webhooks is coarse; its spans have every call. They go through a file, since its network is another than ours.
cat >dist/bench/tracing.yaml <<S
apiVersion: apiserver.config.k8s.io/v1
kind: TracingConfiguration
endpoint: unix://$ROOT/dist/bench/spans.sock
S
export APISERVER_FLAGS="$audit --tracing-config-file=$ROOT/dist/bench/tracing.yaml"
cluster_fresh bench
for one in rollout releases failover webhook external; do ! picks $one || node hack/bench/main.ts $one; done
