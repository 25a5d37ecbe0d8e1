# An etcd for this test: a single member, without TLS.
apiVersion: v1
kind: Namespace
metadata:
  name: from-etcd
  labels: { fleetreload.dev/protect: manual }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: etcd
  namespace: from-etcd
spec:
  selector: { matchLabels: { app: etcd } }
  template:
    metadata: { labels: { app: etcd } }
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      containers:
        - name: etcd
          image: localhost/partner-etcd:1 # on your own cluster: an image of etcd 3.4 or newer
          command: [etcd, --data-dir=/tmp/data, "--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://etcd:2379"]
          readinessProbe: { httpGet: { path: /health, port: 2379 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata:
  name: etcd
  namespace: from-etcd
spec:
  selector: { app: etcd }
  ports: [{ port: 2379 }]
