# Injected before; since then others put an init container first, and added a container that reads our files and one of another volume.
policy:
  sources: [{ configMap: { name: web-config } }]
  handle: { http: { port: 8080, path: /-/reload } }
pod:
  metadata: { name: added-since, labels: { app: web } }
  spec:
    initContainers:
      - { name: mesh-init, image: "localhost/busybox:1" }
      - name: fleet-reload
        image: localhost/fleet-reload-sidecar:pinned
        restartPolicy: Always
        env:
          - { name: FLEETRELOAD_OPERATOR, value: "fleet-reload.fleet-reload-system.svc:8443" }
          - { name: FLEETRELOAD_VOLUMES, value: '[{"name":"conf","sources":[{"source":"configmaps/web-config","optional":false,"mode":420}]}]' }
        resources: { limits: { memory: 200Mi } }
        volumeMounts:
          - { name: conf, mountPath: /fleet/volumes/conf }
          - { name: web-config-stable, mountPath: /fleet/bootstrap/configmaps/web-config, readOnly: true }
          - { name: fleet-state, mountPath: /fleet/state }
          - { name: fleet-token, mountPath: /fleet/token, readOnly: true }
          - { name: fleet-ca, mountPath: /fleet/ca, readOnly: true }
          - { name: fleet-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
    containers:
      - name: app
        image: localhost/busybox:1
        volumeMounts: [{ name: conf, mountPath: /etc/app, subPath: files, readOnly: true }]
      - name: mesh
        image: localhost/busybox:1
        volumeMounts: [{ name: conf, mountPath: /etc/app }, { name: mesh-conf, mountPath: /etc/mesh }]
    volumes:
      - { name: conf, emptyDir: { medium: Memory, sizeLimit: 24Mi } }
      - { name: web-config-stable, configMap: { name: web-config-stable, optional: true } }
      - { name: fleet-state, emptyDir: { medium: Memory, sizeLimit: 8Mi } }
      - { name: fleet-token, projected: { sources: [{ serviceAccountToken: { audience: fleetreload.dev, expirationSeconds: 3600, path: token } }] } }
      - { name: fleet-ca, configMap: { name: fleetreload-ca, optional: true } }
      - { name: mesh-conf, configMap: { name: web-config, items: [{ key: mesh, path: mesh.yaml }] } }
---
kind: injected
policy: web
pod:
  metadata:
    name: added-since
    labels:
      app: web
    annotations:
      backup.velero.io/backup-volumes-excludes: conf,mesh-conf
  spec:
    initContainers:
      - name: fleet-reload
        image: localhost/fleet-reload-sidecar:pinned
        restartPolicy: Always
        env:
          - name: FLEETRELOAD_OPERATOR
            value: fleet-reload.fleet-reload-system.svc:8443
          - name: FLEETRELOAD_VOLUMES
            value: '[{"name":"conf","sources":[{"source":"configmaps/web-config","optional":false,"mode":420}]},{"name":"mesh-conf","sources":[{"source":"configmaps/web-config","optional":false,"mode":420,"items":[{"key":"mesh","path":"mesh.yaml"}]}]}]'
        resources:
          limits:
            memory: 200Mi
        volumeMounts:
          - name: conf
            mountPath: /fleet/volumes/conf
          - name: web-config-stable
            mountPath: /fleet/bootstrap/configmaps/web-config
            readOnly: true
          - name: fleet-state
            mountPath: /fleet/state
          - name: fleet-token
            mountPath: /fleet/token
            readOnly: true
          - name: fleet-ca
            mountPath: /fleet/ca
            readOnly: true
          - name: fleet-token
            mountPath: /var/run/secrets/kubernetes.io/serviceaccount
            readOnly: true
          - name: mesh-conf
            mountPath: /fleet/volumes/mesh-conf
      - name: mesh-init
        image: localhost/busybox:1
    containers:
      - name: app
        image: localhost/busybox:1
        volumeMounts:
          - name: conf
            mountPath: /etc/app
            subPath: files
            readOnly: true
      - name: mesh
        image: localhost/busybox:1
        volumeMounts:
          - name: conf
            mountPath: /etc/app
            readOnly: true
            subPath: files
          - name: mesh-conf
            mountPath: /etc/mesh
            readOnly: true
            subPath: files
    volumes:
      - name: conf
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
      - name: web-config-stable
        configMap:
          name: web-config-stable
          optional: true
      - name: fleet-state
        emptyDir:
          medium: Memory
          sizeLimit: 8Mi
      - name: fleet-token
        projected:
          sources:
            - serviceAccountToken:
                audience: fleetreload.dev
                expirationSeconds: 3600
                path: token
      - name: fleet-ca
        configMap:
          name: fleetreload-ca
          optional: true
      - name: mesh-conf
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
