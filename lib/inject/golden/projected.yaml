# A ConfigMap and a Secret laid over each other in one folder: each with its own items, the later one wins.
policy:
  sources: [{ configMap: { name: web-config } }, { secret: { name: web-tls } }]
  handle: { signal: { container: nginx, process: nginx } }
pod:
  metadata: { name: projected, labels: { app: web } }
  spec:
    securityContext: { runAsUser: 101, fsGroup: 101 }
    containers:
      - name: nginx
        image: localhost/nginx:1
        volumeMounts: [{ name: all, mountPath: /etc/nginx/conf.d }]
    volumes:
      - name: all
        projected:
          defaultMode: 0o440
          sources:
            - configMap: { name: web-config }
            - secret: { name: web-tls, optional: true, items: [{ key: tls.crt, path: tls/tls.crt }, { key: tls.key, path: tls/tls.key, mode: 0o400 }] }
---
kind: injected
policy: web
pod:
  metadata:
    name: projected
    labels:
      app: web
    annotations:
      backup.velero.io/backup-volumes-excludes: all,fleet-state
  spec:
    securityContext:
      runAsUser: 101
      fsGroup: 101
    containers:
      - name: nginx
        image: localhost/nginx:1
        volumeMounts:
          - name: all
            mountPath: /etc/nginx/conf.d
            readOnly: true
            subPath: files
    volumes:
      - name: all
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
      - name: web-config-stable
        configMap:
          name: web-config-stable
          optional: true
      - name: web-tls-stable
        secret:
          secretName: web-tls-stable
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
            value: '[{"name":"all","sources":[{"source":"configmaps/web-config","optional":false,"mode":256},{"source":"secrets/web-tls","optional":true,"mode":256,"items":[{"key":"tls.crt","path":"tls/tls.crt"},{"key":"tls.key","path":"tls/tls.key","mode":256}]}]}]'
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
          - name: all
            mountPath: /fleet/volumes/all
          - name: web-config-stable
            mountPath: /fleet/bootstrap/configmaps/web-config
            readOnly: true
          - name: web-tls-stable
            mountPath: /fleet/bootstrap/secrets/web-tls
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
