# A pod that no policy selects, with a volume of a source: it belongs to no policy.
policy:
  sources: [{ configMap: { name: web-config } }]
  handle: { http: { port: 8080, path: /-/reload } }
pod:
  metadata: { name: not-selected, labels: { app: batch } }
  spec:
    containers:
      - name: app
        image: localhost/busybox:1
        volumeMounts: [{ name: conf, mountPath: /etc/app }]
    volumes: [{ name: conf, configMap: { name: web-config } }]
---
kind: none
message: no ReloadPolicy selects the pod
