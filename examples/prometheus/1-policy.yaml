apiVersion: v1
kind: Namespace
metadata:
  name: example-prometheus
  labels:
    fleetreload.dev/protect: manual # Fleet Reload may act here, by the policies that you write
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: prometheus
  namespace: example-prometheus
spec:
  sources:
    - configMap: { name: prometheus-config }
  targets:
    selector: { matchLabels: { app: prometheus } }
  handle:
    http: { port: 9090, path: /-/reload } # needs --web.enable-lifecycle
    verify:
      http: # Prometheus has finished the reload when it answers, so this is the result of that reload
        port: 9090
        path: /api/v1/status/runtimeinfo
        expect: { jsonPath: $.data.reloadConfigSuccess, matches: ^true$ }
    timeout: 20s
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
  gates:
    http:
      - name: config # what Prometheus says of its last reload, whoever asked for it
        port: 9090
        path: /api/v1/status/runtimeinfo
        expect: { jsonPath: $.data.reloadConfigSuccess, matches: ^true$ }
        interval: 1s
  maxUnavailable: 1
