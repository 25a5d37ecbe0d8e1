# /etc/caddy
apiVersion: v1
kind: ConfigMap
metadata:
  name: caddy-config
  namespace: program-caddy
data:
  Caddyfile: |
    import *.caddy
  shop.caddy: |
    :80 {
      respond v1
    }
