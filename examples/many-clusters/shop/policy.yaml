apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata: { name: web }
spec:
  change: change # kustomize adds the hash of app.conf
  targets: { selector: { matchLabels: { app: web } } }
  waves: [{ upTo: 1, bake: 30s }, { upTo: 100%, bake: 30s }]
