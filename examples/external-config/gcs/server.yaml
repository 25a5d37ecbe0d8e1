# fake-gcs-server plays Google Cloud Storage for this test. It does not check signatures.
apiVersion: v1
kind: Namespace
metadata:
  name: from-gcs
  labels: { fleetreload.dev/protect: manual }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: gcs
  namespace: from-gcs
spec:
  selector: { matchLabels: { app: gcs } }
  template:
    metadata: { labels: { app: gcs } }
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      containers:
        - name: gcs
          image: localhost/partner-gcs:1 # fake-gcs-server, and curl
          args: [-scheme=http, -backend=memory, "-public-host=gcs:4443"]
          readinessProbe: { tcpSocket: { port: 4443 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata:
  name: gcs
  namespace: from-gcs
spec:
  selector: { app: gcs }
  ports: [{ port: 4443 }]
