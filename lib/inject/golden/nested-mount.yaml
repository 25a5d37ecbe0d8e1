# A volume mounted inside another's folder: the place for it is in the files of the outer one.
policy:
  sources: [{ configMap: { name: web-config } }, { secret: { name: web-tls } }]
  handle: { signal: { container: nginx, process: nginx } }
pod:
  metadata: { name: nested-mount, labels: { app: web } }
  spec:
    securityContext: { runAsUser: 101 }
    containers:
      - name: nginx
        image: localhost/nginx:1
        volumeMounts:
          - { name: conf, mountPath: /etc/nginx/conf.d }
          - { name: tls, mountPath: /etc/nginx/conf.d/tls }
          - { name: scratch, mountPath: /etc/nginx/conf.d/scratch/cache }
    volumes:
      - { name: conf, configMap: { name: web-config } }
      - { name: tls, secret: { secretName: web-tls } }
      - { name: scratch, emptyDir: {} }
---
kind: injected
policy: web
pod:
  metadata:
    name: nested-mount
    labels:
      app: web
    annotations:
      backup.velero.io/backup-volumes-excludes: conf,tls,fleet-state
  spec:
    securityContext:
      runAsUser: 101
    containers:
      - name: nginx
        image: localhost/nginx:1
        volumeMounts:
          - name: conf
            mountPath: /etc/nginx/conf.d
            readOnly: true
            subPath: files
          - name: tls
            mountPath: /etc/nginx/conf.d/tls
            readOnly: true
            subPath: files
          - name: scratch
            mountPath: /etc/nginx/conf.d/scratch/cache
    volumes:
      - name: conf
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
      - name: tls
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
      - name: scratch
        emptyDir: {}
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
            value: '[{"name":"conf","sources":[{"source":"configmaps/web-config","optional":false,"mode":420}],"mountPoints":["scratch/cache","tls"]},{"name":"tls","sources":[{"source":"secrets/web-tls","optional":false,"mode":420}]}]'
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
