apiVersion: v1
kind: Namespace
metadata:
  name: program-litellm
  labels: { fleetreload.dev/protect: manual }
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: litellm
  namespace: program-litellm
spec:
  sources:
    - configMap: { name: litellm-config }
  targets:
    selector: { matchLabels: { app: litellm } }
  handle:
    restart: {}
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
  gates:
    http: # LiteLLM sends a real request to each model
      - name: models
        port: 4000
        path: /health
        auth: { type: Bearer, secret: { name: litellm-admin } }
        expect: { jsonPath: $.unhealthy_count, matches: ^0$ }
        interval: 5s
        failures: 2
