apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: shop
  labels: &labels { app: web }
spec:
  replicas: 10
  selector: { matchLabels: *labels }
  template:
    metadata: { labels: *labels }
    spec:
      shareProcessNamespace: true # the sidecar signals nginx; a policy with an http handle needs this not
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      securityContext:
        runAsNonRoot: true
        runAsUser: 101
        runAsGroup: 101
        fsGroup: 101 # lets the sidecar read its token, and write the files
        seccompProfile: { type: RuntimeDefault }
      initContainers:
        # A native sidecar: it has the right files in place before nginx starts, and stays.
        - name: fleet-reload
          image: localhost/fleet-reload-sidecar:dev
          restartPolicy: Always
          env:
            - { name: FLEETRELOAD_OPERATOR, value: "fleet-reload.fleet-reload-system.svc:8443" }
            - { name: FLEETRELOAD_HEALTH_PORT, value: none }
          startupProbe:
            exec: { command: [/usr/bin/node, --disable-sigusr1, /app/sidecar.cjs, startup] }
            periodSeconds: 1
            timeoutSeconds: 15 # it waits for 10 s at most, and then says for what
            failureThreshold: 86400 # with no files to start on it waits, and says for what; a restart would not help
          resources:
            requests: { cpu: 5m, memory: 24Mi }
            limits: { memory: 104Mi }
          securityContext: &locked
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: web-config, mountPath: /fleet/volumes/configmaps/web-config }
            - { name: web-config-stable, mountPath: /fleet/bootstrap/configmaps/web-config, readOnly: true }
            - { name: fleet-state, mountPath: /fleet/state }
            - { name: fleet-token, mountPath: /fleet/token, readOnly: true }
            - { name: fleet-ca, mountPath: /fleet/ca, readOnly: true }
      containers:
        - name: nginx
          image: localhost/nginx:1
          ports:
            - { name: http, containerPort: 8080 }
          readinessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 1
            failureThreshold: 1
          resources:
            requests: { cpu: 25m, memory: 16Mi }
            limits: { memory: 64Mi }
          securityContext: *locked
          volumeMounts:
            - { name: web-config, mountPath: /etc/nginx/conf.d, subPath: files, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        # In place of the ConfigMap itself: the files that the sidecar was given.
        - name: web-config
          emptyDir: { medium: Memory, sizeLimit: 4Mi }
        # What a pod starts on when nobody answers: the last revision that passed all its gates. Not there before the first one.
        - name: web-config-stable
          configMap: { name: web-config-stable, optional: true }
        - name: fleet-state
          emptyDir: { medium: Memory, sizeLimit: 8Mi } # the journal has digests of a Secret's files: never on a node's disk
        - name: fleet-token
          projected:
            sources:
              - serviceAccountToken: { audience: fleetreload.dev, expirationSeconds: 3600, path: token }
        - name: fleet-ca
          configMap: { name: fleetreload-ca, optional: true }
        - name: tmp
          emptyDir: { sizeLimit: 16Mi }
---
apiVersion: v1
kind: Service
metadata:
  name: web
  namespace: shop
spec:
  selector: { app: web }
  ports:
    - { name: http, port: 80, targetPort: http }
