# A bad edit again. This time nginx's own checker is asked before any pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: web-config
  namespace: shop
  annotations: { example.com/commit: "1d90c7e" }
data:
  default.conf: |
    server {
      listen 8080;
      keepalive_timeout 65;
      add_headr X-Config v6 always;
      location = /healthz { access_log off; return 200 "ready\n"; }
      location / { return 200 "v6 $hostname\n"; }
    }
