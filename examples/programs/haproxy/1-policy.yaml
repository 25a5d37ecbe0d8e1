apiVersion: v1
kind: Namespace
metadata:
  name: program-haproxy
  labels: { fleetreload.dev/protect: manual } # for each pod in it: the program's own manifest needs no change
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: haproxy
  namespace: program-haproxy
spec:
  sources:
    - configMap: { name: haproxy-config }
  targets:
    selector: { matchLabels: { app: haproxy } }
  handle:
    signal: { signal: SIGUSR2, process: haproxy } # to the master
    verify: { workers: Renewed } # a master that refuses its config keeps its old worker
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
