apiVersion: v1
kind: Namespace
metadata:
  name: example-flag
  labels: { fleetreload.dev/protect: manual }
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: shop
  namespace: example-flag
spec:
  sources:
    - configMap: { name: flags }
  targets:
    selector: { matchLabels: { app: shop } }
  handle:
    fileWatch: {} # the flagd provider watches its file
    verify:
      http: { port: 8080, path: /revision, equals: { revision: Name } }
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
  gates:
    http:
      - { name: checkout, port: 8080, path: /checkout, interval: 1s, failures: 2 }
