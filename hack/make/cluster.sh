# cluster.sh: a real Kubernetes with our images in it. NODES=3 gives it three nodes. Sourced. The verbs are those of test/cluster.

# cluster_up NAME...: clusters with our images, side by side, and nothing of ours installed. Exports KUBECONFIG, KUBECTL, HELM, CLUSTER of the first.
cluster_up() {
  [[ ${NODES:-1} == [1-9] ]] || {
    echo "NODES is '$NODES'. Give a number from 1 to 9." >&2
    exit 2
  }
  binaries
  images
  progress "starting Kubernetes ($*)" cluster_start "$@"
  cluster_env "$1"
}
cluster_start() {
  local name logs failed=''
  logs=$(mktemp -d)
  declare -A started
  for name; do
    { "$ROOT/test/cluster/up.sh" --name "$name" && "$ROOT/test/cluster/images.sh" --name "$name" node nginx "$ROOT"/dist/images/*.tar && add_nodes "$name"; } >"$logs/$name" 2>&1 &
    started[$name]=$!
  done
  for name; do wait "${started[$name]}" || failed+=" $name"; done
  for name in $failed; do
    echo "cluster $name:"
    cat "$logs/$name"
  done
  rm -rf "$logs"
  [ -z "$failed" ]
}

add_nodes() {
  local n
  for n in $(seq 2 "${NODES:-1}"); do
    [ -e "$(dirname "$(kubeconfig "$1")")/node-$n/imported" ] || "$ROOT/test/cluster/node.sh" --name "$1" up "$n" || return
  done
}

# cluster_fresh NAME...: the same, from nothing; what a killed run left is cleared. They end with this script unless KEEP=1.
cluster_fresh() {
  local name
  for name; do cluster_down "$name"; done
  for name; do [[ $AT_EXIT == *"cluster_end $name;"* ]] || on_exit "cluster_end $name"; done
  cluster_up "$@"
}

# trade_memory_for_cpu: Kubernetes, kubectl and Helm collect garbage a third as often. Pods do not inherit this.
trade_memory_for_cpu() { export GOGC=${GOGC:-300}; }

cluster_end() {
  if [ -n "${KEEP:-}" ]; then echo "Kept: export KUBECONFIG=$(kubeconfig "$1"); end it with test/cluster/down.sh --name $1"; else cluster_down "$1"; fi
}
cluster_down() { "$ROOT/test/cluster/down.sh" --name "$1"; }

cluster_env() {
  export CLUSTER=$1 KUBECONFIG KUBECTL HELM
  KUBECONFIG=$(kubeconfig "$1")
  KUBECTL=$BIN/kubectl HELM=$BIN/helm
}

# local_env: exports what hack/local needs, and forgets any other cluster.
local_env() {
  [ -n "${BIN:-}" ] || binaries || return
  unset CLUSTER KUBECONFIG
  export KUBE_BIN=$BIN KUBECTL=$BIN/kubectl HELM=$BIN/helm
}

kubeconfig() { echo "${XDG_STATE_HOME:-${HOME:-/root}/.local/state}/fleet-reload/$1/kubeconfig"; }

# images: the operator's and the sidecar's, made where their code changed. DOCKERFILE=1 builds them with a container engine.
images() {
  progress 'the base image' "$ROOT/test/cluster/images.sh" --make node
  if [ -n "${DOCKERFILE:-}" ]; then
    progress 'our images, from the Dockerfile' node "$ROOT/hack/install/engine.ts"
  else
    progress 'our images' node "$ROOT/hack/images/build.ts"
  fi
}
