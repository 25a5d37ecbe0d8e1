#!/bin/sh
# scores.sh: the score that each Triton returns, and the versions that it has loaded since it started. Equal lines are counted.
request='{"inputs":[{"name":"x","shape":[1],"datatype":"FP32","data":[1]}]}'
for pod in $(kubectl get pods -n example-model -l app=fraud -o jsonpath='{.items[*].metadata.name}'); do
  url=/api/v1/namespaces/example-model/pods/$pod:8000/proxy/v2/models/fraud/infer
  score=$(echo "$request" | kubectl create --raw "$url" -f - | sed 's/.*"data":\[\([^]]*\).*/\1/')
  loaded=$(kubectl logs -n example-model "$pod" -c triton | sed -n "s/.*successfully loaded 'fraud-\([0-9]*\)'.*/\1/p" | uniq | xargs)
  echo "score $score, has loaded $loaded"
done | sort | uniq -c
