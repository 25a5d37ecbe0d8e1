# A Secret that is not there, and that pod and policy can do without: the folder is empty until it comes.
policy:
  sources: [{ configMap: { name: web-config } }, { secret: { name: web-extra, optional: true } }]
  handle: { http: { port: 8080, path: /-/reload } }
pod:
  metadata: { name: absent, labels: { app: web } }
  spec:
    containers:
      - name: app
        image: localhost/busybox:1
        volumeMounts: [{ name: conf, mountPath: /etc/app }, { name: extra, mountPath: /etc/extra }]
    volumes: [{ name: conf, configMap: { name: web-config } }, { name: extra, secret: { secretName: web-extra, optional: true } }]
---
kind: injected
policy: web
pod:
  metadata:
    name: absent
    labels:
      app: web
    annotations:
      backup.velero.io/backup-volumes-excludes: conf,extra,fleet-state
  spec:
    containers:
      - name: app
        image: localhost/busybox:1
        volumeMounts:
          - name: conf
            mountPath: /etc/app
            readOnly: true
            subPath: files
          - name: extra
            mountPath: /etc/extra
            readOnly: true
            subPath: files
    volumes:
      - name: conf
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
      - name: extra
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
      - name: web-config-stable
        configMap:
          name: web-config-stable
          optional: true
      - name: web-extra-stable
        secret:
          secretName: web-extra-stable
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
            value: '[{"name":"conf","sources":[{"source":"configmaps/web-config","optional":false,"mode":420}]},{"name":"extra","sources":[{"source":"secrets/web-extra","optional":true,"mode":420}]}]'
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
          - name: conf
            mountPath: /fleet/volumes/conf
          - name: extra
            mountPath: /fleet/volumes/extra
          - name: web-config-stable
            mountPath: /fleet/bootstrap/configmaps/web-config
            readOnly: true
          - name: web-extra-stable
            mountPath: /fleet/bootstrap/secrets/web-extra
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
