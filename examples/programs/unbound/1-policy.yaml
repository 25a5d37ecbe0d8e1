apiVersion: v1
kind: Namespace
metadata:
  name: program-unbound
  labels: { fleetreload.dev/protect: manual } # for each pod in it: the program's own manifest needs no change
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: unbound
  namespace: program-unbound
spec:
  sources:
    - configMap: { name: unbound-config }
  targets:
    selector: { matchLabels: { app: unbound } }
  handle:
    signal: { signal: SIGHUP, process: unbound }
    retries: 0
  preflight:
    command: { command: [unbound-checkconf] } # an Unbound that refuses its config as it reloads ends
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
