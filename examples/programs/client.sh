#!/bin/sh
# client.sh start NAMESPACE SERVICE REQUEST: the pod `client` repeats a shell command, up to five times a second. $ADDRESS is the address of the Service.
# client.sh count NAMESPACE: how many of these requests have failed so far.
# shellcheck disable=SC2016 # the shell in the pod expands the variables
set -eu
case $1 in
  start)
    address=$(kubectl get service "$3" -n "$2" -o jsonpath='{.spec.clusterIP}')
    kubectl wait --for=condition=Ready pod/client -n "$2" --timeout=60s >/dev/null
    kubectl exec -n "$2" client -- env "ADDRESS=$address" "REQUEST=$4" sh -c '
    send() { sh -c "$REQUEST" >/dev/null 2>&1; }
    # A new Service needs a moment before it answers.
    for try in $(seq 30); do send && break; sleep 1; done
    while sleep 0.2; do send && echo ok || echo failed; done >/tmp/requests 2>&1 </dev/null &'
    ;;
  count)
    kubectl exec -n "$2" client -- awk '/failed/ { n++ } END { print n + 0, "of", NR, "requests failed"; exit NR == 0 }' /tmp/requests
    ;;
esac
