# The policy takes two keys of a Secret, and the volume shows these. A variable from a third one stays out of its rollouts.
policy:
  sources: [{ configMap: { name: web-config } }, { secret: { name: web-tls, keys: [tls.crt, tls.key] } }]
  handle: { http: { port: 8080, path: /-/reload } }
pod:
  metadata: { name: keys, labels: { app: web } }
  spec:
    containers:
      - name: app
        image: localhost/busybox:1
        env:
          - { name: PASSWORD, valueFrom: { secretKeyRef: { name: web-tls, key: password } } }
          - { name: LEVEL, valueFrom: { configMapKeyRef: { name: other-config, key: level } } }
        volumeMounts: [{ name: tls, mountPath: /etc/tls }]
    volumes: [{ name: tls, secret: { secretName: web-tls, items: [{ key: tls.crt, path: cert.pem }, { key: tls.key, path: key.pem }] } }]
---
kind: injected
policy: web
pod:
  metadata:
    name: keys
    labels:
      app: web
    annotations:
      backup.velero.io/backup-volumes-excludes: tls,fleet-state
  spec:
    containers:
      - name: app
        image: localhost/busybox:1
        env:
          - name: PASSWORD
            valueFrom:
              secretKeyRef:
                name: web-tls
                key: password
          - name: LEVEL
            valueFrom:
              configMapKeyRef:
                name: other-config
                key: level
        volumeMounts:
          - name: tls
            mountPath: /etc/tls
            readOnly: true
            subPath: files
    volumes:
      - name: tls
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
            value: '[{"name":"tls","sources":[{"source":"secrets/web-tls","optional":false,"mode":420,"items":[{"key":"tls.crt","path":"cert.pem"},{"key":"tls.key","path":"key.pem"}]}]}]'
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
