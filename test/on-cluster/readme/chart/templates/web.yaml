apiVersion: v1
kind: Service
metadata: { name: web }
spec:
  selector: { app: web }
  ports: [{ port: 80, targetPort: 8080 }]
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: 4
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
      annotations:
        checksum/config: {{ include "web/templates/config.yaml" . | sha256sum | quote }}
    spec:
      securityContext:
        { runAsNonRoot: true, runAsUser: 101, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: nginx
          image: localhost/nginx:1
          resources: { requests: { cpu: 25m } }
          readinessProbe:
            { httpGet: { path: /healthz, port: 8080 }, periodSeconds: 2, timeoutSeconds: 300 }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: config, mountPath: /etc/nginx/conf.d }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - { name: config, configMap: { name: web } }
        - { name: tmp, emptyDir: {} }
