# The app loads this edit, and its first probes pass. Then its readiness fails.
apiVersion: v1
kind: ConfigMap
metadata:
  name: web-config
  namespace: shop
  annotations: { example.com/commit: "77e0b9c" }
data:
  app.json: '{ "version": "v4", "maxHealthChecks": 4 }'
