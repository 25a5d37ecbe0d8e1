apiVersion: v1
kind: Namespace
metadata:
  name: program-traefik
  labels: { fleetreload.dev/protect: manual } # for each pod in it: the program's own manifest needs no change
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: traefik
  namespace: program-traefik
spec:
  sources:
    - configMap: { name: traefik-config }
  targets:
    selector: { matchLabels: { app: traefik } }
  handle:
    fileWatch: {}
    verify: # Traefik has taken the files when it has the middleware that says their version
      http:
        port: 8080
        path: /api/http/middlewares/version@file
        jsonPath: $.headers.customResponseHeaders.X-Version
        equals: { source: traefik-config, key: version }
    timeout: 20s # it waits for 2 s before it takes an edit
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
