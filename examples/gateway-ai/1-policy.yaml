apiVersion: v1
kind: Namespace
metadata:
  name: example-gateway-ai
  labels: { fleetreload.dev/protect: manual, pod-security.kubernetes.io/enforce: restricted }
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: gateway
  namespace: example-gateway-ai
spec:
  sources:
    - configMap: { name: gateway-models }
  targets:
    selector: { matchLabels: { app: gateway } }
  handle:
    http: # its admin API, on the pod's own loopback
      port: 4001
      path: /config
      body: { key: models.json }
      headers: [{ name: Content-Type, value: application/json }]
      auth: &admin { type: Bearer, secret: { name: gateway-admin } }
    verify:
      http: { port: 4001, path: /models/version, auth: *admin, equals: { source: gateway-models, key: version } }
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
  gates:
    http: # does the new model answer?
      - { name: answers, port: 4000, path: /health/models, interval: 1s, failures: 2 }
  maxUnavailable: 1 # one after the other
