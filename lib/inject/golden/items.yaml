# Named keys, in folders and with modes of their own; with an fsGroup the kubelet lets owner and group read each.
policy:
  sources: [{ configMap: { name: web-config } }]
  handle: { signal: { container: nginx, process: nginx } }
pod:
  metadata: { name: items, labels: { app: web } }
  spec:
    securityContext: { runAsNonRoot: true, runAsUser: 101, fsGroup: 2000, seccompProfile: { type: RuntimeDefault } }
    containers:
      - name: nginx
        image: localhost/nginx:1
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
        volumeMounts:
          - { name: conf, mountPath: /etc/nginx/conf.d }
          - { name: tmp, mountPath: /tmp }
    volumes:
      - name: conf
        configMap:
          name: web-config
          defaultMode: 0o400
          items:
            - { key: default.conf, path: default.conf }
            - { key: mime.types, path: shared/types/mime.types, mode: 0o644 }
            - { key: run.sh, path: shared/run.sh, mode: 0o500 }
      - { name: tmp, emptyDir: {} }
---
kind: injected
policy: web
pod:
  metadata:
    name: items
    labels:
      app: web
    annotations:
      backup.velero.io/backup-volumes-excludes: conf,fleet-state
  spec:
    securityContext:
      runAsNonRoot: true
      runAsUser: 101
      fsGroup: 2000
      seccompProfile:
        type: RuntimeDefault
    containers:
      - name: nginx
        image: localhost/nginx:1
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
              - ALL
        volumeMounts:
          - name: conf
            mountPath: /etc/nginx/conf.d
            readOnly: true
            subPath: files
          - name: tmp
            mountPath: /tmp
    volumes:
      - name: conf
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
      - name: tmp
        emptyDir: {}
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
    shareProcessNamespace: true
    initContainers:
      - name: fleet-reload
        image: localhost/fleet-reload-sidecar:dev
        restartPolicy: Always
        env:
          - name: FLEETRELOAD_OPERATOR
            value: fleet-reload.fleet-reload-system.svc:8443
          - name: FLEETRELOAD_HEALTH_PORT
            value: none
          - name: FLEETRELOAD_VOLUMES
            value: '[{"name":"conf","sources":[{"source":"configmaps/web-config","optional":false,"mode":256,"items":[{"key":"default.conf","path":"default.conf"},{"key":"mime.types","path":"shared/types/mime.types","mode":420},{"key":"run.sh","path":"shared/run.sh","mode":320}]}]}]'
        startupProbe:
          exec:
            command:
              - /usr/bin/node
              - --disable-sigusr1
              - /app/sidecar.cjs
              - startup
          periodSeconds: 1
          timeoutSeconds: 15
          failureThreshold: 86400
        resources:
          requests:
            cpu: 5m
            memory: 24Mi
          limits:
            memory: 104Mi
        securityContext:
          runAsUser: 101
          runAsNonRoot: true
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
              - ALL
          seccompProfile:
            type: RuntimeDefault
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
