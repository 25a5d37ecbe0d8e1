apiVersion: v1
kind: List
items:
  - apiVersion: fleetreload.dev/v1alpha1
    kind: ReloadPolicy
    metadata: { name: web }
    spec:
      sources: [{ configMap: { name: web-config } }]
      targets: { selector: { matchLabels: { app: web } } }
      handle: { http: { port: 8080, path: /-/reload } }
  - apiVersion: v1
    kind: Pod
    metadata: { name: pod, labels: { app: web } }
    spec: { containers: [{ name: app, image: app, volumeMounts: [{ name: conf, mountPath: /etc/app }] }], volumes: [{ name: conf, configMap: { name: web-config } }] }
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: nightly
spec:
  template:
    metadata:
      labels:
        app: web
        since: 2026-01-01 # not a time, to kubectl
        at: 12:30:45
    spec:
      volumes:
        - name: conf
          configMap: { name: web-config, defaultMode: 0400 } # octal, as kubectl reads it
      restartPolicy: Always
      initContainers:
        # it checks the config
        - name: check
          image: app
          volumeMounts:
            - { name: conf, mountPath: /etc/app }
      containers:
        - name: app
          image: app
          command:
            - sh
            - -c
            - |
              cat /etc/app/*
          volumeMounts:
            - mountPath: /etc/app
              name: conf
              readOnly: false # it never wrote
