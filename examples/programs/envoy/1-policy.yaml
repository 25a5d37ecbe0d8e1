apiVersion: v1
kind: Namespace
metadata:
  name: program-envoy
  labels: { fleetreload.dev/protect: manual } # for each pod in it: the program's own manifest needs no change
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: envoy
  namespace: program-envoy
spec:
  sources:
    - configMap: { name: envoy-config }
  targets:
    selector: { matchLabels: { app: envoy } }
  handle:
    fileWatch: {}
    verify: # which routes it has, it says itself
      http:
        port: 9901
        path: /config_dump?resource=dynamic_route_configs
        jsonPath: $.configs[0].version_info
        equals: { source: envoy-config, key: version }
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
