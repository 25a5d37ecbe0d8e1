apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels:
    fleetreload.dev/protect: manual # Fleet Reload may act here, by the policies that you write
    pod-security.kubernetes.io/enforce: restricted
