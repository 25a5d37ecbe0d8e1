#!/bin/bash
# start.sh [--name fleet] PROGRAM: starts a program on the node, unless it is running. It ends with the cluster.
#   registry      localhost:5000, with our images and the login user:sesame
#   tinyproxy     port 3128, with the same login. Only this proxy resolves *.example.com, to the machine
#   kube-router   enforces NetworkPolicies on node-1
. "$(dirname "$0")/../../cluster/lib.sh"
options "$@"
known
program=${ARGS[0]:?which program}
! alive "$program" || exit 0
NEIGHBOURS=$(realpath "$(dirname "$0")/../../third-party/neighbours")
mkdir -p "$D/$program"
cd "$D/$program"

# An installed package would start its service.
unpack() {
  local download=(apt-get -qq -o APT::Sandbox::User=root download "$1")
  "${download[@]}" || { apt-get update -qq && "${download[@]}"; }
  dpkg -x "$1"_*.deb .
}

case $program in
  registry)
    unpack docker-registry
    perl -e 'print "user:", crypt("sesame", q($2b$04$) . "." x 22), "\n"' >htpasswd
    cat >config.yaml <<S
version: 0.1
storage: {filesystem: {rootdirectory: $PWD/data}}
http: {addr: "127.0.0.1:5000"}
auth: {htpasswd: {realm: test, path: $PWD/htpasswd}}
S
    run registry "$PWD/usr/bin/docker-registry" serve "$PWD/config.yaml"
    await registry "$D/in" curl -sf -u user:sesame http://localhost:5000/v2/
    for image in operator sidecar; do
      "$D/in" ctr images push --plain-http --user user:sesame "localhost:5000/$image:latest" "localhost/fleet-reload-$image:dev" >/dev/null
    done
    ;;
  tinyproxy)
    unpack tinyproxy-bin
    printf 'Port 3128\nListen %s\nTimeout 600\nBasicAuth user sesame\nLogLevel Connect\n' "$NODE" >config
    echo "$HOST chat.example.com metrics.example.com config.example.com" >hosts
    run tinyproxy unshare --mount sh -c 'cd tinyproxy && mount --bind hosts /etc/hosts && exec usr/bin/tinyproxy -d -c config'
    await tinyproxy curl -s "http://$NODE:3128"
    ;;
  kube-router)
    tools=$("$NEIGHBOURS/build.sh" ./kube-router | tail -n 1)
    run kube-router "$tools/kube-router" node-1 "$SERVICES"
    await kube-router "$D/in" iptables -S KUBE-ROUTER-FORWARD
    ;;
  *) usage 1 ;;
esac
