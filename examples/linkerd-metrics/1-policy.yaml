apiVersion: v1
kind: Namespace
metadata:
  name: example-linkerd-metrics
  labels: { fleetreload.dev/protect: manual, pod-security.kubernetes.io/enforce: restricted }
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: shop
  namespace: example-linkerd-metrics
spec:
  sources:
    - configMap: { name: shop-config }
  targets:
    selector: { matchLabels: { app: shop } }
  handle:
    http: { port: 8080, path: /reload }
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
  gates:
    metrics:
      - name: success-rate
        prometheus:
          address: http://prometheus.example-linkerd-metrics:9090 # with Linkerd Viz: http://prometheus.linkerd-viz:9090, with its host in the Helm value egress.allow
          query: >-
            sum(rate(response_total{direction="inbound", classification="success", pod=~"{{canary}}"}[5s]))
            / sum(rate(response_total{direction="inbound", pod=~"{{canary}}"}[5s]))
        min: "0.95"
        interval: 2s
        failures: 2
