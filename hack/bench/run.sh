#!/bin/bash
# run.sh: measures the figures of docs/operations/measurements.md. ONLY="plan link" picks benchmarks. KEEP=1 keeps the last cluster.
# With BASELINE=folder, `link` also measures that checkout, and `plugin` measures only that one.
# The table is left in dist/bench/measurements.md. `peers` needs Go, to build Stakater Reloader.
. "$(dirname "$0")/../make/lib.sh"

# picked NAME...: prints the names that ONLY has, or all of them.
picked() {
  local name
  for name; do [[ " ${ONLY:-$name} " != *" $name "* ]] || printf '%s ' "$name"; done
}
read -ra in_process <<<"$(picked plan errors verify-log sidecar fleet)"
read -ra on_control_plane <<<"$(picked link writes scale tenants dashboard plugin)"
read -ra on_cluster <<<"$(picked idle rollout start releases upgrade failover webhook external shared peers pace install auto)"
for name in ${ONLY:-}; do
  [[ " ${in_process[*]} ${on_control_plane[*]} ${on_cluster[*]} " != *" $name "* ]] || continue
  echo "There is no benchmark $name. docs/operations/measurements.md lists them." >&2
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
if [ -n "$(picked fleet)" ]; then
  binaries
  export KUBE_BIN=$BIN KUBECTL=$BIN/kubectl
fi
cd "$ROOT"
[ -z "$(picked plugin)" ] || hack/make/chromium.sh
audit="--audit-policy-file=$ROOT/hack/bench/audit-policy.yaml --audit-log-path=$ROOT/dist/bench/audit.log --audit-log-maxsize=1000"
# This is kubeadm's setting. With etcd's default of ten minutes, a quiet watch gets no bookmark.
# The operator would then check for a restore, and the benchmarks would count those requests.
export ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL=5s
mkdir -p dist/bench
rm -f dist/bench/*.log
[ -n "${ONLY:-}" ] || rm -rf dist/bench/rows
failed=''
measure() {
  local start=$SECONDS
  node hack/bench/main.ts "$1" || failed+=" $1"
  echo "$1 took $((SECONDS - start)) s."
}

for name in "${in_process[@]}"; do measure "$name"; done
[ -z "${on_control_plane[*]}" ] || on_exit 'cluster_end bench'
# Each benchmark gets a new cluster: `scale`, for example, leaves 50,000 pods behind.
for name in "${on_control_plane[@]}"; do
  cluster_down bench
  rm -f dist/bench/audit.log
  export APISERVER_FLAGS=$audit
  # The pods are made up, and so are their ReplicaSets: these controllers would replace both.
  KCM_FLAGS=--controllers=-deployment-controller,-replicaset-controller progress 'starting a control plane' test/cluster/up.sh --name bench --control-plane
  cluster_env bench
  # There is no node to run it on: the benches start it as a process of its own, with the rights of the release. It asks for Secrets, too.
  "$HELM" install fleet-reload charts/fleet-reload -n fleet-reload-system --create-namespace --set replicas=0,webhook.replicas=0 --set secrets.enabled=true >/dev/null
  "$KUBECTL" delete mutatingwebhookconfiguration fleet-reload >/dev/null # no webhook runs
  if [ "$name" = link ] && [ -n "${BASELINE:-}" ]; then
    "$KUBECTL" create clusterrolebinding baseline --clusterrole=cluster-admin --serviceaccount=fleet-reload-system:fleet-reload >/dev/null
  fi
  measure "$name"
done
# The API server's histogram of webhooks is coarse; its spans have every call. They go through a file, since its network is another than ours.
cat >dist/bench/tracing.yaml <<S
apiVersion: apiserver.config.k8s.io/v1
kind: TracingConfiguration
endpoint: unix://$ROOT/dist/bench/spans.sock
S
export APISERVER_FLAGS="$audit --tracing-config-file=$ROOT/dist/bench/tracing.yaml"
for name in "${on_cluster[@]}"; do
  [ "$name" != peers ] || echo 'peers builds Stakater Reloader if it is not cached, which takes a few minutes.'
  rm -f dist/bench/audit.log
  cluster_fresh bench
  measure "$name"
done
echo 'The table is in dist/bench/measurements.md.'
[ -n "$failed" ] || exit 0
echo "Failed:$failed" >&2
exit 1
