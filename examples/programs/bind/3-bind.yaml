apiVersion: apps/v1
kind: Deployment
metadata:
  name: bind
  namespace: program-bind
spec:
  replicas: 3
  selector: { matchLabels: { app: bind } }
  template:
    metadata: { labels: { app: bind } }
    spec:
      initContainers:
        - name: rndc-key # the image has no key for rndc, so each pod makes its own
          image: localhost/official-bind:1 # internetsystemsconsortium/bind9
          command: [rndc-confgen, -a, -u, bind, -c, /etc/rndc/rndc.key]
          volumeMounts:
            - { name: rndc, mountPath: /etc/rndc }
      containers:
        - name: bind
          image: localhost/official-bind:1 # internetsystemsconsortium/bind9
          ports: [{ containerPort: 53 }]
          readinessProbe: { tcpSocket: { port: 53 } }
          livenessProbe: { tcpSocket: { port: 53 } }
          volumeMounts:
            - { name: config, mountPath: /etc/bind }
            - { name: rndc, mountPath: /etc/rndc }
      volumes:
        - { name: config, configMap: { name: bind-config } }
        - { name: rndc, emptyDir: {} }
---
apiVersion: v1
kind: Service
metadata:
  name: bind
  namespace: program-bind
spec:
  selector: { app: bind }
  ports: [{ port: 53, protocol: UDP }]
---
# Sends requests to the Service: see ../client.sh.
apiVersion: v1
kind: Pod
metadata:
  name: client
  namespace: program-bind
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: client
      image: localhost/busybox:1 # busybox
      command: [sleep, infinity]
