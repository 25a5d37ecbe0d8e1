# The fix: the limit is where it was meant to be, and probes are not counted.
apiVersion: v1
kind: ConfigMap
metadata:
  name: web-config
  namespace: shop
  annotations: { example.com/commit: "e5a8114" }
data:
  default.conf: |
    limit_req_zone $binary_remote_addr zone=login:1m rate=600r/m;
    server {
      listen 8080;
      keepalive_timeout 65;
      add_header X-Config v5 always;
      location = /healthz { access_log off; return 200 "ready\n"; }
      location = /login { limit_req zone=login burst=20 nodelay; try_files /none @page; }
      location / { try_files /none @page; }
      location @page { return 200 "v5 $hostname\n"; }
    }
