# PostgreSQL takes a TLS key of its own user only if nobody else may read it. With an fsGroup, the kubelet's key is root's, and its group may read it.
policy:
  sources: [{ secret: { name: web-tls } }]
  handle: { signal: { signal: SIGHUP, container: db, process: postgres } }
pod:
  metadata: { name: closed-key, labels: { app: web } }
  spec:
    securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999 }
    containers:
      - name: db
        image: localhost/busybox:1
        volumeMounts: [{ name: tls, mountPath: /tls }]
    volumes:
      - { name: tls, secret: { secretName: web-tls, defaultMode: 416 } }
---
kind: injected
policy: web
pod:
  metadata:
    name: closed-key
    labels:
      app: web
    annotations:
      backup.velero.io/backup-volumes-excludes: tls,fleet-state
  spec:
    securityContext:
      runAsUser: 999
      runAsGroup: 999
      fsGroup: 999
    containers:
      - name: db
        image: localhost/busybox:1
        volumeMounts:
          - name: tls
            mountPath: /tls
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
            value: '[{"name":"tls","sources":[{"source":"secrets/web-tls","optional":false,"mode":384}]}]'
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
          runAsUser: 999
          runAsGroup: 999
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
