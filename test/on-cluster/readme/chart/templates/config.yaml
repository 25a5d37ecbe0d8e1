apiVersion: v1
kind: ConfigMap
metadata: { name: web }
data:
  default.conf: |
    server {
      listen 8080;
      location /healthz { return 200 "ok"; }
      location /orders { proxy_pass http://127.0.0.1:{{ .Values.backendPort }}; }
    }
    server {
      listen 8081;
      access_log off;
      return 200 "order taken";
    }
