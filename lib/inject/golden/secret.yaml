# A Secret that only its owner may read, and no fsGroup: the mode stays as it is.
policy:
  sources: [{ secret: { name: web-tls } }]
  handle: { signal: { container: nginx, process: nginx } }
pod:
  metadata: { name: secret, labels: { app: web } }
  spec:
    containers:
      - name: nginx
        image: localhost/nginx:1
        securityContext: { runAsUser: 101 }
        volumeMounts: [{ name: tls, mountPath: /etc/nginx/tls }]
    volumes: [{ name: tls, secret: { secretName: web-tls, defaultMode: 0o400 } }]
---
kind: injected
policy: web
pod:
  metadata:
    name: secret
    labels:
      app: web
    annotations:
      backup.velero.io/backup-volumes-excludes: tls,fleet-state
  spec:
    containers:
      - name: nginx
        image: localhost/nginx:1
        securityContext:
          runAsUser: 101
        volumeMounts:
          - name: tls
            mountPath: /etc/nginx/tls
            readOnly: true
            subPath: files
    volumes:
      - name: tls
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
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
            value: '[{"name":"tls","sources":[{"source":"secrets/web-tls","optional":false,"mode":256}]}]'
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
          - name: tls
            mountPath: /fleet/volumes/tls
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
