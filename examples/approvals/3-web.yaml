apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: example-approvals
  labels: &labels { app: web }
spec:
  replicas: 3
  selector: { matchLabels: *labels }
  template:
    metadata:
      labels: { app: web }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      securityContext:
        runAsNonRoot: true
        runAsUser: 101 # the image's own: the sidecar has to be the same user to send its signal
        runAsGroup: 101
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: nginx
          image: localhost/nginx:1
          ports:
            - { name: http, containerPort: 8080 }
          readinessProbe:
            httpGet: { path: /, port: http }
            periodSeconds: 1
          resources:
            requests: { cpu: 25m, memory: 16Mi }
            limits: { memory: 64Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/nginx/conf.d, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: config
          configMap: { name: web-config }
        - name: tmp
          emptyDir: { sizeLimit: 16Mi }
