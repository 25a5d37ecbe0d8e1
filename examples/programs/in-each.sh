#!/bin/sh
# in-each.sh NAMESPACE APP COMMAND...: what a command prints in each pod labelled app=APP, and how many print so.
namespace=$1 app=$2
shift 2
for pod in $(kubectl get pods -n "$namespace" -l "app=$app" -o name); do
  kubectl exec --quiet -n "$namespace" "$pod" -- "$@" 2>&1
done | sort | uniq -c
