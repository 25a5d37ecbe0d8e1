apiVersion: v1
kind: Namespace
metadata:
  name: program-prometheus
  labels: { fleetreload.dev/protect: manual } # for each pod in it: the program's own manifest needs no change
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: prometheus
  namespace: program-prometheus
spec:
  sources:
    - configMap: { name: prometheus-config }
  targets:
    selector: { matchLabels: { app: prometheus } }
  handle:
    signal: { signal: SIGHUP, process: prometheus }
    retries: 0
  gates:
    http:
      - name: config # what Prometheus says of its last reload
        port: 9090
        path: /api/v1/status/runtimeinfo
        expect: { jsonPath: $.data.reloadConfigSuccess, matches: ^true$ }
        interval: 1s
        failures: 1
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
