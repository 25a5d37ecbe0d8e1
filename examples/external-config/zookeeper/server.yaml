# A ZooKeeper for this test: one server, without a login.
apiVersion: v1
kind: Namespace
metadata:
  name: from-zookeeper
  labels: { fleetreload.dev/protect: manual }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: zookeeper
  namespace: from-zookeeper
spec:
  selector: { matchLabels: { app: zookeeper } }
  template:
    metadata: { labels: { app: zookeeper } }
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      containers:
        - name: zookeeper
          image: localhost/partner-zookeeper:1 # on your own cluster: zookeeper
          readinessProbe: { tcpSocket: { port: 2181 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata:
  name: zookeeper
  namespace: from-zookeeper
spec:
  selector: { app: zookeeper }
  ports: [{ port: 2181 }]
