# A Job's pod with the labels of the app: it has nothing to reload, and is left alone.
policy:
  sources: [{ configMap: { name: web-config } }]
  handle: { http: { port: 8080, path: /-/reload } }
pod:
  metadata: { name: job, labels: { app: web } }
  spec:
    restartPolicy: Never
    containers:
      - name: app
        image: localhost/busybox:1
        command: [cat, /etc/app/default.conf]
        volumeMounts: [{ name: conf, mountPath: /etc/app }]
    volumes: [{ name: conf, configMap: { name: web-config } }]
---
kind: none
message: "the pod has restartPolicy Never or OnFailure, like a Job pod: it reads its ConfigMaps and Secrets directly, and is never reloaded"
