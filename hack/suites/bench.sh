#!/bin/bash
## Measure the figures of docs/operations/limits.md (ONLY=plan)
# bench.sh: measures the figures of docs/operations/limits.md. ONLY="plan link" picks benchmarks. KEEP=1 keeps the last cluster.
. "$(dirname "$0")/../make/lib.sh"

# picked NAME...: prints the names that ONLY has, or all of them.
picked() {
  local name
  for name; do [[ " ${ONLY:-$name} " != *" $name "* ]] || printf '%s ' "$name"; done
}
read -ra in_process <<<"$(picked plan errors sidecar)"
read -ra on_control_plane <<<"$(picked writes scale tenants link dashboard)"
read -ra on_cluster <<<"$(picked rollout releases upgrade failover webhook external shared)"
for name in ${ONLY:-}; do
  [[ " ${in_process[*]} ${on_control_plane[*]} ${on_cluster[*]} " != *" $name "* ]] || continue
  echo "There is no benchmark $name. docs/operations/limits.md lists them." >&2
  exit 2
done

if [ -n "${on_control_plane[*]}${on_cluster[*]}" ]; then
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
if [ -n "${on_control_plane[*]}" ]; then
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
without_nodes=("${in_process[@]}" "${on_control_plane[@]}")
[ -z "${without_nodes[*]}" ] || node hack/bench/main.ts "${without_nodes[@]}"
[ -n "${on_cluster[*]}" ] || exit 0
mkdir -p dist/bench
# The API server's histogram of webhooks is coarse; its spans have every call. They go through a file, since its network is another than ours.
cat >dist/bench/tracing.yaml <<S
apiVersion: apiserver.config.k8s.io/v1
kind: TracingConfiguration
endpoint: unix://$ROOT/dist/bench/spans.sock
S
export APISERVER_FLAGS="$audit --tracing-config-file=$ROOT/dist/bench/tracing.yaml"
cluster_fresh bench
for name in "${on_cluster[@]}"; do node hack/bench/main.ts "$name"; done
