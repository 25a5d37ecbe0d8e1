# The user stands in the image; an annotation says it.
policy:
  sources: [{ configMap: { name: web-config } }]
  handle: { signal: { container: nginx, process: nginx } }
pod:
  metadata: { name: annotated-user, labels: { app: web }, annotations: { fleetreload.dev/run-as-user: "101:101" } }
  spec:
    containers:
      - name: nginx
        image: localhost/nginx:1
        volumeMounts: [{ name: conf, mountPath: /etc/nginx/conf.d }]
    volumes: [{ name: conf, configMap: { name: web-config } }]
---
kind: injected
policy: web
pod:
  metadata:
    name: annotated-user
    labels:
      app: web
    annotations:
      fleetreload.dev/run-as-user: 101:101
      backup.velero.io/backup-volumes-excludes: conf,fleet-state
  spec:
    containers:
      - name: nginx
        image: localhost/nginx:1
        volumeMounts:
          - name: conf
            mountPath: /etc/nginx/conf.d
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
            value: '[{"name":"conf","sources":[{"source":"configmaps/web-config","optional":false,"mode":420}]}]'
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
          runAsGroup: 101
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
