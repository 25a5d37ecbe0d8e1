#!/bin/bash
# demo-there.sh: the demo on a cluster that is there. REGISTRY=registry.example.com/demo is where its nodes pull from, and you may push to;
# or KIND=name has `kind` load the images. It uses namespaces of its own, and takes away what it made (KEEP=1 keeps it).
. "$(dirname "$0")/lib.sh"
export KUBECTL=${KUBECTL:-kubectl} HELM=${HELM:-helm}
stop() {
  echo "$*" >&2
  exit 2
}
needs packages
push=skopeo
[ -z "${KIND:-}" ] || push=kind
for program in "$KUBECTL" "$HELM" $push apt-get; do command -v "$program" >/dev/null || stop "This needs $program on the PATH."; done
[ "$(id -u)" = 0 ] || stop 'The images are made of packages of Debian, as root.'

context=$("$KUBECTL" config current-context 2>/dev/null || echo '')
server=$("$KUBECTL" config view --minify -o 'jsonpath={.clusters[0].cluster.server}')
echo "The demo plays on the cluster ${context:+$context, }$server"
architectures=$("$KUBECTL" get nodes -o 'jsonpath={.items[*].status.nodeInfo.architecture}')
here=$(dpkg --print-architecture)
[[ " $architectures " == *" $here "* ]] || stop "Its nodes are $architectures. This machine makes images for $here."
there=$("$KUBECTL" get --ignore-not-found -o name namespace/shop namespace/fleet-reload-system customresourcedefinition/reloadpolicies.fleetreload.dev)
[ -z "$there" ] || stop "It has already: $(xargs <<<"$there"). The demo would change that, so it does not begin."
echo 'It makes the namespaces fleet-reload-system and shop, and the kinds and roles of the chart. It deletes them at the end.'
if [ -t 0 ]; then
  read -rp 'Go on? [y/N] ' answer
  [[ $answer == [yY]* ]] || exit 0
fi

packages
images --whole
progress 'images of nginx and busybox' "$ROOT/test/cluster/images.sh" --make nginx busybox
give() { # give FILE FORMAT NAME:TAG
  if [ -n "${KIND:-}" ]; then kind load image-archive "$1" --name "$KIND"; else skopeo copy ${INSECURE:+--dest-tls-verify=false} "$2:$1" "docker://$REGISTRY/$3"; fi
}
progress 'the images go to the cluster' eval '
  give "$ROOT/dist/images/whole/operator.tar" oci-archive fleet-reload-operator:dev && give "$ROOT/dist/images/whole/sidecar.tar" oci-archive fleet-reload-sidecar:dev &&
  give "$CACHE/images/nginx.tar" docker-archive nginx:1 && give "$CACHE/images/busybox.tar" docker-archive busybox:1'

port=$(mktemp)
"$KUBECTL" proxy --port=0 >"$port" &
proxy=$!
leave() {
  kill $proxy 2>/dev/null || true
  rm -f "$port"
  if [ -n "${KEEP:-}" ]; then
    echo 'Kept: the namespaces shop and fleet-reload-system.'
    return
  fi
  progress 'taking the demo out of the cluster' take_away
}
take_away() {
  "$HELM" uninstall fleet-reload -n fleet-reload-system --ignore-not-found --wait
  "$KUBECTL" delete --ignore-not-found namespace shop fleet-reload-system
}
trap leave EXIT
trap 'exit 130' INT TERM HUP
until grep -q 127.0.0.1 "$port"; do
  kill -0 $proxy
  sleep 0.1
done
[ -n "${KIND:-}" ] || export DEMO_REGISTRY=$REGISTRY
DEMO_PROXY=http://$(grep -o '127.0.0.1:[0-9]*' "$port") node "$ROOT/hack/demo/main.ts"
