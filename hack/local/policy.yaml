apiVersion: v1
kind: ConfigMap
metadata: { name: web-config, namespace: shop }
data:
  app.json: '{ "version": "v1" }'
---
# The bakes are short, and not safe to copy.
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata: { name: web, namespace: shop }
spec:
  sources:
    - configMap: { name: web-config }
  targets:
    selector: { matchLabels: { app: web } }
  handle:
    http: { port: 8080, path: /reload }
    timeout: 15s
    retries: 0
  waves:
    - { upTo: 1, bake: 8s }
    - { upTo: 30%, bake: 3s }
    - { upTo: 100%, bake: 3s }
  maxUnavailable: 50%
