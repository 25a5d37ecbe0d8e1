apiVersion: v1
kind: Namespace
metadata:
  name: program-nginx-unprivileged
  labels: { fleetreload.dev/protect: manual } # for each pod in it: the program's own manifest needs no change
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: nginx-unprivileged
  namespace: program-nginx-unprivileged
spec:
  sources:
    - configMap: { name: nginx-unprivileged-config }
  targets:
    selector: { matchLabels: { app: nginx-unprivileged } }
  handle:
    signal: { signal: SIGHUP, process: nginx }
    verify: { workers: Renewed }
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
