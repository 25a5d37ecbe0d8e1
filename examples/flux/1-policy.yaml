apiVersion: v1
kind: Namespace
metadata:
  name: example-flux
  labels: { fleetreload.dev/protect: manual, pod-security.kubernetes.io/enforce: restricted }
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: shop
  namespace: example-flux
spec:
  targets:
    selector: { matchLabels: { app: shop } }
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
