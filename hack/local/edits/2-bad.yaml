# A typo: the quotes are missing.
apiVersion: v1
kind: ConfigMap
metadata:
  name: web-config
  namespace: shop
  annotations: { example.com/commit: "9b07d31" }
data:
  app.json: '{ "version": v3 }'
