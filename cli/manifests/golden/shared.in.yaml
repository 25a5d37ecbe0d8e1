# What is shared by anchors: an alias whose anchor becomes what is wanted stays; one that would become something else is written out.
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata: { name: web }
spec:
  sources: [{ configMap: { name: web-config } }]
  targets: { selector: { matchLabels: { app: web } } }
  handle: { http: { port: 8080, path: /-/reload } }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: web, annotations: { mounts: "in two volumes" } }
spec:
  template:
    metadata: { labels: { app: web } }
    spec:
      volumes:
        - name: conf
          configMap: { name: web-config }
        - &other
          name: other
          configMap: { name: other }
      containers:
        - &app
          name: app
          image: app
          volumeMounts:
            - { name: conf, mountPath: /etc/app }
        - <<: *app
          name: twin
        - name: reader
          image: app
          volumeMounts: 
