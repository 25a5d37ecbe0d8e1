# The same typo, from another commit.
apiVersion: v1
kind: ConfigMap
metadata:
  name: web-config
  namespace: shop
  annotations: { example.com/commit: "c3d2f60" }
data:
  app.json: '{ "version": v3 }'
