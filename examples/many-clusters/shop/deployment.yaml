# The app serves its config, and crashes if the config says "bad".
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 3
  strategy: { rollingUpdate: { maxSurge: 100% } } # Kubernetes alone would start three bad pods
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
    spec:
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: web
          image: localhost/busybox:1
          command: [sh, -c, "grep -q bad /config/app.conf && exit 7; cp /config/app.conf /tmp/index.html; trap exit TERM; httpd -f -p 8080 -h /tmp & wait"]
          resources: { requests: { cpu: 25m } }
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1, timeoutSeconds: 5 }
          volumeMounts: [{ name: config, mountPath: /config }, { name: tmp, mountPath: /tmp }]
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      volumes:
        - { name: config, configMap: { name: web-config } }
        - { name: tmp, emptyDir: {} }
