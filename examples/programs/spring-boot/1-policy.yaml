apiVersion: v1
kind: Namespace
metadata:
  name: program-spring-boot
  labels: { fleetreload.dev/protect: manual }
---
apiVersion: fleetreload.dev/v1alpha1
kind: ExternalConfig
metadata:
  name: shop
  namespace: program-spring-boot
spec:
  from:
    springCloudConfig: { address: "http://config:8888", application: shop }
  to:
    configMap: { name: shop-config }
  refresh: 2s # or have a webhook of your Git server say so
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: shop
  namespace: program-spring-boot
spec:
  sources:
    - configMap: { name: shop-config }
  targets:
    selector: { matchLabels: { app: shop } }
  handle:
    http: { port: 8080, path: /actuator/refresh }
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
  gates:
    http: # a health group for what depends on the config
      - { name: config, port: 8080, path: /actuator/health/config, interval: 1s, failures: 2 }
