apiVersion: v1
kind: Namespace
metadata:
  name: program-httpd
  labels: { fleetreload.dev/protect: manual } # for each pod in it: the program's own manifest needs no change
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: httpd
  namespace: program-httpd
spec:
  sources:
    - configMap: { name: httpd-config }
  targets:
    selector: { matchLabels: { app: httpd } }
  handle:
    check: { container: httpd, command: [httpd, -t] }
    exec: { container: httpd, command: [httpd, -k, graceful] }
    verify: # the command only sends a signal
      http:
        port: 80
        path: /
        equals: { source: httpd-config, key: version }
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
