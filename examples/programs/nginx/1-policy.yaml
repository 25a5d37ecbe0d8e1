apiVersion: v1
kind: Namespace
metadata:
  name: program-nginx
  labels: { fleetreload.dev/protect: manual } # for each pod in it: the program's own manifest needs no change
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: nginx
  namespace: program-nginx
spec:
  sources:
    - configMap: { name: nginx-config }
  targets:
    selector: { matchLabels: { app: nginx } }
  handle:
    signal: { signal: SIGHUP, process: nginx }
    verify: { workers: Renewed } # an nginx that refuses its config keeps its old workers
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
