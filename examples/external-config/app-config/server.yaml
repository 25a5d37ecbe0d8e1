# ministack plays AWS AppConfig for this test. It does not check signatures.
apiVersion: v1
kind: Namespace
metadata:
  name: from-app-config
  labels: { fleetreload.dev/protect: manual }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: aws
  namespace: from-app-config
spec:
  selector: { matchLabels: { app: aws } }
  template:
    metadata: { labels: { app: aws } }
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      containers:
        - name: aws
          image: localhost/partner-aws:1 # Python with the packages ministack and awscli
          env:
            - { name: SERVICES, value: "appconfig,appconfigdata" }
            # For the command aws in this pod.
            - { name: AWS_ENDPOINT_URL, value: "http://127.0.0.1:4566" }
            - { name: AWS_DEFAULT_REGION, value: us-east-1 }
            - { name: AWS_ACCESS_KEY_ID, value: test }
            - { name: AWS_SECRET_ACCESS_KEY, value: test }
          readinessProbe: { httpGet: { path: /_ministack/health, port: 4566 }, periodSeconds: 1 }
---
apiVersion: v1
kind: Service
metadata:
  name: aws
  namespace: from-app-config
spec:
  selector: { app: aws }
  ports: [{ port: 4566 }]
