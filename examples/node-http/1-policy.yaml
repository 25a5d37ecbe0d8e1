apiVersion: v1
kind: Namespace
metadata:
  name: example-node-http
  labels:
    fleetreload.dev/protect: manual # Fleet Reload may act here, by the policies that you write
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: app
  namespace: example-node-http
spec:
  sources:
    - configMap: { name: app-config }
  targets:
    selector: { matchLabels: { app: app } }
  handle:
    http: { port: 8080, path: /reload } # any answer but 2xx is a refusal
    verify: # the app's version is that of its files
      http: { port: 8080, path: /health/config, jsonPath: $.version, equals: { source: app-config, key: version } }
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
  gates:
    http: # through the bake: does the app do well with it?
      - name: backend
        port: 8080
        path: /health/config
        expect: { jsonPath: $.backend, matches: ^ok$ }
        interval: 1s
        failures: 2
