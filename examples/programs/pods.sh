#!/bin/sh
# pods.sh NAMESPACE APP: how many pods labelled app=APP are Confirmed, and how often their containers have restarted.
set -eu
echo "$(kubectl reload get "$2" -n "$1" | grep -c " $2-.* Confirmed") pods Confirmed"
kubectl get pods -n "$1" -l "app=$2" -o jsonpath='{range .items[*]}{.status.containerStatuses[*].restartCount} {.status.initContainerStatuses[*].restartCount} {end}' |
  awk '{ for (i = 1; i <= NF; i++) n += $i } END { print n + 0, "restarts" }'
