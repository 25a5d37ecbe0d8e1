# The fix.
apiVersion: v1
kind: ConfigMap
metadata:
  name: web-config
  namespace: shop
  annotations: { example.com/commit: "e5a8114" }
data:
  app.json: '{ "version": "v5" }'
