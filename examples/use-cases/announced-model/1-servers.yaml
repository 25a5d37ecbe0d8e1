# The servers that you already have: a broker, and a registry that names the current version.
apiVersion: v1
kind: Namespace
metadata:
  name: example-model
  labels: { fleetreload.dev/protect: manual }
---
apiVersion: v1
kind: Secret
metadata:
  name: rabbitmq
  namespace: example-model
  annotations: { fleetreload.dev/send-to: "tcp://rabbitmq:5672" }
stringData: { username: models, password: example }
---
apiVersion: v1
kind: Pod
metadata:
  name: rabbitmq
  namespace: example-model
  labels: { app: rabbitmq }
spec:
  enableServiceLinks: false
  terminationGracePeriodSeconds: 1
  containers:
    - name: rabbitmq
      image: localhost/partner-rabbitmq:1 # on your own cluster: rabbitmq, with the package amqp-tools
      env:
        - { name: RABBITMQ_DEFAULT_USER, valueFrom: { secretKeyRef: { name: rabbitmq, key: username } } }
        - { name: RABBITMQ_DEFAULT_PASS, valueFrom: { secretKeyRef: { name: rabbitmq, key: password } } }
      resources: { requests: { cpu: 100m, memory: 256Mi } }
      readinessProbe: { tcpSocket: { port: 5672 }, periodSeconds: 2 }
---
apiVersion: v1
kind: Service
metadata: { name: rabbitmq, namespace: example-model }
spec:
  selector: { app: rabbitmq }
  ports: [{ port: 5672 }]
---
apiVersion: v1
kind: Pod
metadata:
  name: registry
  namespace: example-model
  labels: { app: registry }
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: httpd
      image: localhost/busybox:1 # on your own cluster: busybox
      command: [sh, -c]
      args:
        - |
          echo '{"name": "fraud", "version": "1"}' >/tmp/fraud.json
          exec httpd -f -p 8080 -h /tmp
      resources: { requests: { cpu: 25m, memory: 8Mi } }
      readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata: { name: registry, namespace: example-model }
spec:
  selector: { app: registry }
  ports: [{ port: 8080 }]
