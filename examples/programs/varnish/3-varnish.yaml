apiVersion: apps/v1
kind: Deployment
metadata:
  name: varnish
  namespace: program-varnish
spec:
  replicas: 3
  selector: { matchLabels: { app: varnish } }
  template:
    metadata: { labels: { app: varnish } }
    spec:
      securityContext: # the image is not root, and listens on port 80
        sysctls: [{ name: net.ipv4.ip_unprivileged_port_start, value: '0' }]
      containers:
        - name: varnish
          image: localhost/official-varnish:1 # varnish
          ports: [{ containerPort: 80 }]
          readinessProbe: { httpGet: { path: /, port: 80 } }
          livenessProbe: { httpGet: { path: /, port: 80 } }
          volumeMounts:
            - { name: config, mountPath: /etc/varnish }
      volumes:
        - { name: config, configMap: { name: varnish-config } }
---
apiVersion: v1
kind: Service
metadata:
  name: varnish
  namespace: program-varnish
spec:
  selector: { app: varnish }
  ports: [{ port: 80 }]
---
# Sends requests to the Service: see ../client.sh.
apiVersion: v1
kind: Pod
metadata:
  name: client
  namespace: program-varnish
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: client
      image: localhost/busybox:1 # busybox
      command: [sleep, infinity]
