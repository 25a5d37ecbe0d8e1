apiVersion: v1
kind: Namespace
metadata:
  name: example-tls
  labels:
    fleetreload.dev/protect: manual # Fleet Reload may act here, by the policies that you write
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: web
  namespace: example-tls
spec:
  sources: # one revision over both: a certificate and the config that names it arrive together
    - configMap: { name: web-config }
    - secret: { name: web-cert }
  targets:
    selector: { matchLabels: { app: web } }
  handle:
    signal: { signal: SIGHUP, container: nginx, process: nginx }
    verify:
      workers: Renewed
    retries: 0
  trigger: { quiet: 0s } # here each edit is of one of the two; the default waits 2s for the other
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s, approval: Required } # somebody has looked at what the first pod serves
