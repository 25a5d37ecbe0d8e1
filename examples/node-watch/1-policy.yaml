apiVersion: v1
kind: Namespace
metadata:
  name: example-node-watch
  labels:
    fleetreload.dev/protect: manual # Fleet Reload may act here, by the policies that you write
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: app
  namespace: example-node-watch
spec:
  sources:
    - configMap: { name: app-config }
  targets:
    selector: { matchLabels: { app: app } }
  handle:
    fileWatch: {} # nothing is sent: the app sees its files change
    verify:
      http: { port: 8080, path: /revision, equals: { revision: Name } } # and says what it runs
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
