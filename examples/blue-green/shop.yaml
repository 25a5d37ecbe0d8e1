apiVersion: v1
kind: ConfigMap
metadata: { name: shop }
data:
  index.html: |
    hello
---
apiVersion: v1
kind: Service
metadata: { name: active }
spec: { selector: { app: shop }, ports: [{ port: 8080 }] }
---
apiVersion: v1
kind: Service
metadata: { name: preview }
spec: { selector: { app: shop }, ports: [{ port: 8080 }] }
---
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: { name: shop }
spec:
  replicas: 2
  selector: { matchLabels: { app: shop } }
  strategy:
    blueGreen:
      activeService: active
      previewService: preview
      autoPromotionEnabled: false
      scaleDownDelaySeconds: 10
      abortScaleDownDelaySeconds: 1
  template:
    metadata:
      labels: { app: shop }
      # Any value that changes with the config. A Helm chart would put its checksum here.
      annotations: { config: hello }
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: { runAsUser: 65532 }
      containers:
        - name: app
          image: localhost/busybox:1
          command: [httpd, -f, -p, "8080", -h, /config]
          readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 2 }
          volumeMounts: [{ name: config, mountPath: /config }]
      volumes: [{ name: config, configMap: { name: shop } }]
