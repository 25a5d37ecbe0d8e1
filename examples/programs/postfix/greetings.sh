#!/bin/sh
# greetings.sh: how each Postfix pod greets a client, and how many greet so. The pod `client` asks them.
for address in $(kubectl get pods -n program-postfix -l app=postfix -o jsonpath='{.items[*].status.podIP}'); do
  kubectl exec -n program-postfix client -- sh -c "echo QUIT | nc -w 3 $address 25" | head -n 1 | tr -d '\r'
done | sort | uniq -c
