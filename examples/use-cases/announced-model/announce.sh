#!/bin/sh
# announce.sh VERSION: registers a version and announces it, as the last step of a training job would.
set -e
printf '{"name": "fraud", "version": "%s"}' "$1" | kubectl exec -i -n example-model registry -- sh -c 'cat >/tmp/fraud.json'
kubectl exec -n example-model rabbitmq -- \
  amqp-publish --url amqp://models:example@localhost --exchange amq.topic --routing-key models.fraud --body "fraud $1 is ready"
