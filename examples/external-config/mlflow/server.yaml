# An MLflow for this test: with SQLite, and without a login.
apiVersion: v1
kind: Namespace
metadata:
  name: from-mlflow
  labels: { fleetreload.dev/protect: manual }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: mlflow
  namespace: from-mlflow
spec:
  selector: { matchLabels: { app: mlflow } }
  template:
    metadata: { labels: { app: mlflow } }
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      containers:
        - name: mlflow
          image: localhost/partner-mlflow:1 # on your own cluster: an image of MLflow 3
          command: [sh, -c]
          args:
            - |
              export MLFLOW_WEBHOOK_SECRET_ENCRYPTION_KEY=$(head -c 32 /dev/urandom | base64 | tr +/ -_)
              exec mlflow server --host 0.0.0.0 --allowed-hosts '*' --workers 1 --backend-store-uri sqlite:////tmp/db
          env:
            - { name: MLFLOW_TRACKING_URI, value: "http://127.0.0.1:5000" }
            - { name: MLFLOW_DISABLE_TELEMETRY, value: "true" }
            - { name: MLFLOW_SERVER_ENABLE_JOB_EXECUTION, value: "false" }
            # By default MLflow sends webhooks only to public HTTPS addresses.
            - { name: MLFLOW_WEBHOOK_ALLOWED_SCHEMES, value: "http,https" }
            - { name: MLFLOW_WEBHOOK_ALLOW_PRIVATE_IPS, value: "true" }
          resources: { requests: { cpu: 250m, memory: 512Mi } }
          readinessProbe: { httpGet: { path: /health, port: 5000 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata:
  name: mlflow
  namespace: from-mlflow
spec:
  selector: { app: mlflow }
  ports: [{ port: 5000 }]
