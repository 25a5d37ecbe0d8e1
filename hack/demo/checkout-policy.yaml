apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata: { name: checkout, namespace: shop }
spec:
  targets: { workload: { kind: Deployment, name: checkout } }
