# A model server whose files the sidecar fetches: it mounts the server's volume of models, and the login for their host.
policy:
  sources: [{ configMap: { name: fraud-model } }]
  handle:
    model:
      server: Triton
      port: 8000
      fetch: { volume: models, hosts: [models.example.com], auth: { type: Bearer, secret: { name: models-token } } }
pod:
  metadata: { name: fraud, labels: { app: web } }
  spec:
    containers:
      - name: triton
        image: localhost/triton:1
        volumeMounts: [{ name: pointer, mountPath: /etc/fraud }, { name: models, mountPath: /models }]
    volumes: [{ name: pointer, configMap: { name: fraud-model } }, { name: models, emptyDir: {} }]
---
kind: injected
policy: web
pod:
  metadata:
    name: fraud
    labels:
      app: web
    annotations:
      backup.velero.io/backup-volumes-excludes: pointer,fleet-state
  spec:
    containers:
      - name: triton
        image: localhost/triton:1
        volumeMounts:
          - name: pointer
            mountPath: /etc/fraud
            readOnly: true
            subPath: files
          - name: models
            mountPath: /models
    volumes:
      - name: pointer
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
      - name: models
        emptyDir: {}
      - name: fraud-model-stable
        configMap:
          name: fraud-model-stable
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
      - name: fleet-logins
        projected:
          sources:
            - secret:
                name: models-token
                optional: true
                items:
                  - key: token
                    path: secrets/models-token/token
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
            value: '[{"name":"pointer","sources":[{"source":"configmaps/fraud-model","optional":false,"mode":420}]}]'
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
          - name: pointer
            mountPath: /fleet/volumes/pointer
          - name: fraud-model-stable
            mountPath: /fleet/bootstrap/configmaps/fraud-model
            readOnly: true
          - name: fleet-state
            mountPath: /fleet/state
          - name: fleet-token
            mountPath: /fleet/token
            readOnly: true
          - name: fleet-ca
            mountPath: /fleet/ca
            readOnly: true
          - name: fleet-logins
            mountPath: /fleet/logins
            readOnly: true
          - name: models
            mountPath: /fleet/models
          - name: fleet-token
            mountPath: /var/run/secrets/kubernetes.io/serviceaccount
            readOnly: true
