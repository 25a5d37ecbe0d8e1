# /etc/nginx/conf.d
apiVersion: v1
kind: ConfigMap
metadata:
  name: nginx-config
  namespace: program-nginx-exec
data:
  version: v1
  default.conf: |
    server {
      listen 80;
      location / { return 200 "v1\n"; }
      location = /version { return 200 '{"version": "v1"}'; }
    }
