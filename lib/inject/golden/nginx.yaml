# examples/nginx without a sidecar: it comes out as the manifest that has one by hand.
policy:
  sources: [{ configMap: { name: web-config } }]
  handle: { signal: { signal: SIGHUP, container: nginx, process: nginx }, verify: { workers: Renewed } }
pod:
  metadata: { name: nginx, labels: { app: web } }
  spec:
    automountServiceAccountToken: false
    securityContext: { runAsNonRoot: true, runAsUser: 101, runAsGroup: 101, fsGroup: 101, seccompProfile: { type: RuntimeDefault } }
    containers:
      - name: nginx
        image: localhost/nginx:1
        ports: [{ name: http, containerPort: 8080 }]
        securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
        volumeMounts:
          - { name: web-config, mountPath: /etc/nginx/conf.d, readOnly: true }
          - { name: tmp, mountPath: /tmp }
    volumes:
      - { name: web-config, configMap: { name: web-config } }
      - { name: tmp, emptyDir: { sizeLimit: 16Mi } }
---
kind: injected
policy: web
pod:
  metadata:
    name: nginx
    labels:
      app: web
    annotations:
      backup.velero.io/backup-volumes-excludes: web-config,fleet-state
  spec:
    automountServiceAccountToken: false
    securityContext:
      runAsNonRoot: true
      runAsUser: 101
      runAsGroup: 101
      fsGroup: 101
      seccompProfile:
        type: RuntimeDefault
    containers:
      - name: nginx
        image: localhost/nginx:1
        ports:
          - name: http
            containerPort: 8080
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
              - ALL
        volumeMounts:
          - name: web-config
            mountPath: /etc/nginx/conf.d
            readOnly: true
            subPath: files
          - name: tmp
            mountPath: /tmp
    volumes:
      - name: web-config
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
      - name: tmp
        emptyDir:
          sizeLimit: 16Mi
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
            value: '[{"name":"web-config","sources":[{"source":"configmaps/web-config","optional":false,"mode":420}]}]'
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
          - name: web-config
            mountPath: /fleet/volumes/web-config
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
