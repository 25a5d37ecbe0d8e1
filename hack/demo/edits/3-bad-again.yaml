# The same bad content, as a Git tool applies it again after another commit.
apiVersion: v1
kind: ConfigMap
metadata:
  name: web-config
  namespace: shop
  annotations: { example.com/commit: "c3d2f60" }
data:
  default.conf: |
    server {
      listen 8080;
      keepalive_timeot 65;
      add_header X-Config v3 always;
      location = /healthz { access_log off; return 200 "ready\n"; }
      location / { return 200 "v3 $hostname\n"; }
    }
