apiVersion: apps/v1
kind: Deployment
metadata:
  name: app
  namespace: example-node-watch
  labels: &labels { app: app }
spec:
  replicas: 3
  selector: { matchLabels: *labels }
  template:
    metadata:
      labels: { app: app }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: app
          image: localhost/node:24
          command: [node, /srv/app.mjs]
          ports:
            - { name: http, containerPort: 8080 }
          readinessProbe:
            httpGet: { path: /, port: http }
            periodSeconds: 1
          resources:
            requests: { cpu: 25m, memory: 48Mi }
            limits: { memory: 128Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /config, readOnly: true }
            - { name: code, mountPath: /srv, readOnly: true }
      volumes:
        - name: config
          configMap: { name: app-config }
        - name: code # no source of the policy: the kubelet serves it as ever
          configMap: { name: app-code }
