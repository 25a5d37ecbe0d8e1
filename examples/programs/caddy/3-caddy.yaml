apiVersion: apps/v1
kind: Deployment
metadata:
  name: caddy
  namespace: program-caddy
spec:
  replicas: 3
  selector: { matchLabels: { app: caddy } }
  template:
    metadata: { labels: { app: caddy } }
    spec:
      containers:
        - name: caddy
          image: localhost/official-caddy:1 # caddy
          ports: [{ containerPort: 80 }]
          readinessProbe: { httpGet: { path: /, port: 80 } }
          livenessProbe: { httpGet: { path: /, port: 80 } }
          volumeMounts:
            - { name: config, mountPath: /etc/caddy }
      volumes:
        - { name: config, configMap: { name: caddy-config } }
---
apiVersion: v1
kind: Service
metadata:
  name: caddy
  namespace: program-caddy
spec:
  selector: { app: caddy }
  ports: [{ port: 80 }]
---
# Sends requests to the Service: see ../client.sh.
apiVersion: v1
kind: Pod
metadata:
  name: client
  namespace: program-caddy
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: client
      image: localhost/busybox:1 # busybox
      command: [sleep, infinity]
