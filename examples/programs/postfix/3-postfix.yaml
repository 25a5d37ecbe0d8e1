apiVersion: apps/v1
kind: Deployment
metadata:
  name: postfix
  namespace: program-postfix
spec:
  replicas: 3
  selector: { matchLabels: { app: postfix } }
  template:
    metadata: { labels: { app: postfix } }
    spec:
      containers:
        - name: postfix
          image: localhost/official-postfix:1 # an image that runs `postfix start-fg`
          ports: [{ containerPort: 25 }]
          readinessProbe: { tcpSocket: { port: 25 } }
          livenessProbe: { tcpSocket: { port: 25 } }
          volumeMounts:
            - { name: config, mountPath: /etc/postfix/main.cf, subPath: main.cf }
      volumes:
        - { name: config, configMap: { name: postfix-config } }
---
apiVersion: v1
kind: Service
metadata:
  name: postfix
  namespace: program-postfix
spec:
  selector: { app: postfix }
  ports: [{ port: 25 }]
---
# Sends requests to the Service: see ../client.sh.
apiVersion: v1
kind: Pod
metadata:
  name: client
  namespace: program-postfix
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: client
      image: localhost/busybox:1 # busybox
      command: [sleep, infinity]
