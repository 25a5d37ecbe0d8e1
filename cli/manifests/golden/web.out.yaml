# My web. Odd on purpose: documents that do not change stay, byte for byte.
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata: { name: web, namespace: shop }
spec:
  sources: [{ configMap: { name: web-config } }]
  targets: { selector: { matchLabels: { app: web } } }
  handle: { signal: { container: nginx, process: nginx } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: shop } # odd spaces
spec:
  replicas: 0x2
  selector: { matchLabels: &l { app: web } }
  template:
    metadata:
      labels: *l
      annotations: { fleetreload.dev/share-processes: 'true' }
    spec:
      securityContext:
        runAsUser: 101 # nginx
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
      # the app
      containers:
      # first
      - name: "nginx"
        image: nginx # any

        volumeMounts: &m
          - name: conf # read here
            mountPath: /etc/nginx/conf.d
            readOnly: true
            subPath: files
          # after the mounts
      - name: log
        image: 'log'
        volumeMounts: *m

      volumes:
      # config
      - name: conf
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
      # tmp
      - { name: tmp, emptyDir: {} }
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
      # end of spec
      # end of the Deployment
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: { selector: { app: web }, ports: [ { port: 80 } ] }
