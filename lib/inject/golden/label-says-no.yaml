# Whoever asked for all pods: this one says no.
policy:
  sources: [{ configMap: { name: web-config } }]
  handle: { http: { port: 8080, path: /-/reload } }
pod:
  metadata: { name: label-says-no, labels: { app: web, fleetreload.dev/inject: "false" } }
  spec:
    containers:
      - name: app
        image: localhost/busybox:1
        volumeMounts: [{ name: conf, mountPath: /etc/app }]
    volumes: [{ name: conf, configMap: { name: web-config } }]
---
kind: none
message: the label fleetreload.dev/inject is "false"
