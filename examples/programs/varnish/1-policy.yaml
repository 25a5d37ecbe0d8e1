apiVersion: v1
kind: Namespace
metadata:
  name: program-varnish
  labels: { fleetreload.dev/protect: manual } # for each pod in it: the program's own manifest needs no change
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: varnish
  namespace: program-varnish
spec:
  sources:
    - configMap: { name: varnish-config }
  targets:
    selector: { matchLabels: { app: varnish } }
  handle:
    exec: { container: varnish, command: [varnishreload, -m, '1'] } # -m 1 keeps one old VCL
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
