apiVersion: apps/v1
kind: Deployment
metadata:
  name: nginx
  namespace: program-nginx-exec
spec:
  replicas: 3
  selector: { matchLabels: { app: nginx } }
  template:
    metadata: { labels: { app: nginx } }
    spec:
      containers:
        - name: nginx
          image: localhost/official-nginx:1 # nginx
          ports: [{ containerPort: 80 }]
          readinessProbe: { httpGet: { path: /, port: 80 } }
          livenessProbe: { httpGet: { path: /, port: 80 } }
          volumeMounts:
            - { name: config, mountPath: /etc/nginx/conf.d }
      volumes:
        - { name: config, configMap: { name: nginx-config } }
---
apiVersion: v1
kind: Service
metadata:
  name: nginx
  namespace: program-nginx-exec
spec:
  selector: { app: nginx }
  ports: [{ port: 80 }]
---
# Sends requests to the Service: see ../client.sh.
apiVersion: v1
kind: Pod
metadata:
  name: client
  namespace: program-nginx-exec
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: client
      image: localhost/busybox:1 # busybox
      command: [sleep, infinity]
