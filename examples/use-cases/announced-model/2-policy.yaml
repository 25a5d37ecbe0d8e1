apiVersion: fleetreload.dev/v1alpha1
kind: ExternalConfig
metadata:
  name: fraud
  namespace: example-model
spec:
  from:
    http: { address: "http://registry:8080/fraud.json", file: model.json }
  to:
    configMap: { name: fraud-model }
  refresh: 1h # in case a message is lost
  refreshOn:
    - rabbitmq:
        address: tcp://rabbitmq:5672
        exchange: amq.topic
        routingKey: models.fraud
        login: { secret: { name: rabbitmq } }
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: fraud
  namespace: example-model
spec:
  sources:
    - configMap: { name: fraud-model }
  targets:
    selector: { matchLabels: { app: fraud } }
  handle:
    model:
      server: Triton
      port: 8000
      samples: ['{"inputs":[{"name":"x","shape":[1],"datatype":"FP32","data":[1]}]}']
      tolerance: "0.2" # how far the new score may be from the old one
      drain: 2s
    timeout: 1m
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s, approval: Required } # remove the approval to roll out without a person
