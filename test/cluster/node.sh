#!/bin/bash
# node.sh [--name fleet] VERB N: more nodes, node-2 to node-9, for a cluster of up.sh. down.sh ends them, too.
#   up N             adds the node, or boots it again. A new node gets the images of node-1
#   kill N           a power cut: no process runs, and no packet is answered
#   cut N / join N   only the network fails, and comes back
# Node N is in zone-N, has the address .0.(4N-2) and the pods .(4N).0/22. node-1 routes between all.
. "$(dirname "$0")/lib.sh"
options "$@"
set -- "${ARGS[@]}"
[[ ${2:-} == [2-9] ]] || usage 1
known
verb=$1 n=$2
node=node-$n N=$D/node-$n
gateway=$NET.0.$((4 * n - 3)) address=$NET.0.$((4 * n - 2)) pods=$NET.$((4 * n)).0/22
daemons=$TRACK/kube-$NAME-sys/$node # below the cluster's cgroups, where down.sh looks

cut_off() {
  "$N/in" nft 'table inet cut {
    chain i { type filter hook prerouting priority -500; iifname eth0 drop; }
    chain o { type filter hook postrouting priority 500; oifname eth0 drop; }
  }'
}

# end_processes PID: ends all processes of the node but this one.
end_processes() {
  local pids
  while true; do
    mapfile -t pids < <(find "$daemons" "$TRACK/kube-$NAME/$node" -name cgroup.procs -exec cat {} + 2>/dev/null | grep -vx "$1")
    [ ${#pids[@]} -gt 0 ] || return 0
    kill -9 "${pids[@]}" 2>/dev/null || true
    # A frozen process cannot be killed.
    find "/sys/fs/cgroup/freezer/kube-$NAME/$node" -name freezer.state -exec tee {} + <<<THAWED &>/dev/null || true
    sleep 0.05
  done
}

create_cgroups() {
  local h f
  mkdir -p "$daemons"
  for h in $(hierarchies); do
    mkdir -p "$h/kube-$NAME/$node"
    [ -f "$h/cpuset.mems" ] || continue
    for f in cpuset.cpus cpuset.mems; do cat "$h/kube-$NAME/$f" >"$h/kube-$NAME/$node/$f"; done
  done
}

# The node's files are those of node-1, with its own paths and addresses.
write_config() {
  local f
  for f in holder 'in' containerd.toml cni/net.d/10-pod.conflist kubelet.yaml proxy.yaml; do
    sed -e "s|$D/|$N/|g; s|/kube-$NAME-sys/|&$node/|; s|^cgroupRoot: .*|&/$node|" \
      -e "s|$PODS|$pods|; s|: node-1\$|: $node|; s|\"ipMasq\":true|\"ipMasq\":false|" "$D/$f" >"$f"
  done
  chmod +x holder in
  chmod go= pki
  cp "$D"/pki/{ca.crt,proxy.kubeconfig} pki/
  # The kubelet logs in with a certificate, because the API server reads tokens only at its start.
  openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/O=system:nodes/CN=system:node:$node" -keyout pki/kubelet.key 2>/dev/null |
    openssl x509 -req -CA pki/ca.crt -CAkey "$D/pki/ca.key" -set_serial "0x$(openssl rand -hex 8)" -days 365 \
      -out pki/kubelet.crt -extfile <(echo "subjectAltName=IP:$address") 2>/dev/null
  sed -E "s|token: [0-9a-f]+|client-certificate: $N/pki/kubelet.crt, client-key: $N/pki/kubelet.key|" "$D/pki/node.kubeconfig" >pki/node.kubeconfig
}

create_network() {
  setsid unshare -n -m --propagation private ./holder </dev/null >"$D/log/holder-$n.log" 2>&1 8>&- &
  disown
  await "holder-$n" test -s holder.pid
  ip -n "$NAME" link add "$node" type veth peer name eth0 netns "$(<holder.pid)"
  printf '%s\n' "addr add $gateway/30 dev $node" "link set $node up" "route add $pods via $address" | ip -n "$NAME" -batch -
  printf '%s\n' 'link set lo up' "addr add $address/30 dev eth0" 'link set eth0 up' "route add default via $gateway" | ./in ip -batch -
  ip route replace "$NET.0.0/17" via "$NODE"
  "$D/in" iptables -t nat -I POSTROUTING -s "$PODS" -d "$pods" -j ACCEPT # pods see each other's addresses
}

start_daemon() {
  setsid ./in "${@:2}" </dev/null >>"$D/log/$1-$n.log" 2>&1 8>&- &
  disown
}

# The oldest image comes first, because our archives lack their base.
import_images() {
  local archives archive
  [ ! -e imported ] || return 0
  mapfile -t archives < <(find "$D/imported" -type f -printf '%T@ ' -exec cat {} \; 2>/dev/null | sort -n | cut -d' ' -f2)
  for archive in "$IMAGES"/{pause,busybox}.tar "${archives[@]}"; do ctr images import "$archive" >/dev/null; done
  touch imported
}

is_ready() { [[ $(api "/api/v1/nodes/$node?pretty=false") == *'"type":"Ready","status":"True"'* ]]; }

boot() {
  end_processes 0
  ip -n "$NAME" link del "$node" 2>/dev/null || true
  rm -rf "${N:?}"/{holder.pid,containerd-state,run,cni}
  mkdir -p "$N"/{pki,run,cni/net.d,kubelet,sysctl}
  cd "$N"
  create_cgroups
  write_config
  create_network
  export CONTAINERD_ADDRESS=$N/run/containerd.sock
  start_daemon containerd containerd -c "$N/containerd.toml"
  await "containerd-$n" ctr version
  import_images
  start_daemon kubelet "$B/kubelet" --config kubelet.yaml --kubeconfig pki/node.kubeconfig --hostname-override "$node" --node-ip "$address" \
    --root-dir "$N/kubelet" --cert-dir "$N/pki" --node-labels "topology.kubernetes.io/zone=zone-$n" --v 1
  start_daemon proxy "$B/kube-proxy" --config proxy.yaml
  await "kubelet-$n" is_ready
  await "proxy-$n" curl -sf --max-time 2 "http://$address:10256/healthz"
  say "$node is up"
}

case $verb in
  up) boot ;;
  cut) cut_off ;;
  join) "$N/in" nft delete table inet cut ;;
  kill)
    cut_off
    # The holder keeps the link. Without it, node-1 would answer for the node.
    end_processes "$(<"$N/holder.pid")"
    ;;
  *) usage 1 ;;
esac
