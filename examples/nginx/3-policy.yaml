apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: web
  namespace: shop
spec:
  sources:
    - configMap: { name: web-config }
  targets:
    selector: { matchLabels: { app: web } }
  handle:
    signal: { signal: SIGHUP, container: nginx, process: nginx }
    verify:
      workers: Renewed # an nginx that refuses its config keeps its old workers
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 30%, bake: 30s }
    - { upTo: 100%, bake: 30s }
