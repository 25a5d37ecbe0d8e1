# A good edit.
apiVersion: v1
kind: ConfigMap
metadata:
  name: web-config
  namespace: shop
  annotations: { example.com/commit: "4f1c2aa" }
data:
  app.json: '{ "version": "v2" }'
