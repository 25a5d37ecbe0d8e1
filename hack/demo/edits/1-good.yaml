# A good edit: a header more.
apiVersion: v1
kind: ConfigMap
metadata:
  name: web-config
  namespace: shop
  annotations: { example.com/commit: "4f1c2aa" }
data:
  default.conf: |
    server {
      listen 8080;
      keepalive_timeout 65;
      add_header X-Config v2 always;
      location = /healthz { access_log off; return 200 "ready\n"; }
      location / { return 200 "v2 $hostname\n"; }
    }
