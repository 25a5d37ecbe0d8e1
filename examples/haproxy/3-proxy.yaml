apiVersion: apps/v1
kind: Deployment
metadata:
  name: proxy
  namespace: example-haproxy
  labels: &labels { app: proxy }
spec:
  replicas: 3
  selector: { matchLabels: *labels }
  template:
    metadata:
      labels: { app: proxy }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      securityContext:
        runAsNonRoot: true
        runAsUser: 99 # the image's own: the sidecar has to be the same user to send its signal
        runAsGroup: 99
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: haproxy
          image: localhost/haproxy:1 # runs haproxy -W -db -f /etc/haproxy/haproxy.cfg
          ports:
            - { name: http, containerPort: 8080 }
          readinessProbe:
            httpGet: { path: /, port: http }
            periodSeconds: 1
          resources:
            requests: { cpu: 25m, memory: 32Mi }
            limits: { memory: 128Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/haproxy, readOnly: true }
      volumes:
        - name: config
          configMap: { name: proxy-config }
