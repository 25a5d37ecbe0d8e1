apiVersion: v1
kind: Namespace
metadata:
  name: example-haproxy
  labels:
    fleetreload.dev/protect: manual # Fleet Reload may act here, by the policies that you write
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: proxy
  namespace: example-haproxy
spec:
  sources:
    - configMap: { name: proxy-config }
  targets:
    selector: { matchLabels: { app: proxy } }
  handle:
    signal: { signal: SIGUSR2, container: haproxy, process: haproxy } # to the master, which `haproxy -W` has
    verify:
      workers: Renewed # a master that refuses its config keeps its old worker
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
