apiVersion: v1
kind: Namespace
metadata:
  name: program-alertmanager
  labels: { fleetreload.dev/protect: manual } # for each pod in it: the program's own manifest needs no change
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: alertmanager
  namespace: program-alertmanager
spec:
  sources:
    - configMap: { name: alertmanager-config }
  targets:
    selector: { matchLabels: { app: alertmanager } }
  handle:
    http: { port: 9093, path: /-/reload } # answers 500 where it refuses its config
    verify:
      http: { port: 9093, path: /metrics, expect: { matches: last_reload_successful 1 } }
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
