apiVersion: v1
kind: Namespace
metadata:
  name: program-caddy
  labels: { fleetreload.dev/protect: manual } # for each pod in it: the program's own manifest needs no change
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: caddy
  namespace: program-caddy
spec:
  sources:
    - configMap: { name: caddy-config }
  targets:
    selector: { matchLabels: { app: caddy } }
  handle:
    exec: { container: caddy, command: [caddy, reload, --config, /etc/caddy/Caddyfile] }
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
