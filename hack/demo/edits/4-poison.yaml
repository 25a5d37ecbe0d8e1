# A slow poison: nginx takes it, and the first probes pass. The probes all come from one address, so after three of them the limit answers 503.
apiVersion: v1
kind: ConfigMap
metadata:
  name: web-config
  namespace: shop
  annotations: { example.com/commit: "77e0b9c" }
data:
  default.conf: |
    limit_req_zone $binary_remote_addr zone=health:32k rate=6r/m;
    server {
      listen 8080;
      keepalive_timeout 65;
      add_header X-Config v4 always;
      location = /healthz { access_log off; limit_req zone=health burst=2 nodelay; try_files /none @ready; }
      location @ready { return 200 "ready\n"; }
      location / { return 200 "v4 $hostname\n"; }
    }
