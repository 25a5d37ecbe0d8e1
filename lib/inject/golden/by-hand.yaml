# The sidecar stands in the manifest already, in the form without FLEETRELOAD_VOLUMES: nothing of it is ours to change.
policy:
  sources: [{ configMap: { name: web-config } }]
  handle: { http: { port: 8080, path: /-/reload } }
pod:
  metadata: { name: by-hand, labels: { app: web } }
  spec:
    initContainers:
      - name: fleet-reload
        image: localhost/fleet-reload-sidecar:dev
        restartPolicy: Always
        volumeMounts: [{ name: conf, mountPath: /fleet/volumes/configmaps/web-config }, { name: state, mountPath: /fleet/state }]
    containers:
      - name: app
        image: localhost/busybox:1
        volumeMounts: [{ name: conf, mountPath: /etc/app, readOnly: true }]
    volumes: [{ name: conf, emptyDir: { medium: Memory } }, { name: state, emptyDir: { medium: Memory } }]
---
kind: none
message: the manifest has the container fleet-reload already, written by hand
