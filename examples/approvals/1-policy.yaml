apiVersion: v1
kind: Namespace
metadata:
  name: example-approvals
  labels:
    fleetreload.dev/protect: manual # Fleet Reload may act here, by the policies that you write
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: web
  namespace: example-approvals
spec:
  sources:
    - configMap: { name: web-config }
  targets:
    selector: { matchLabels: { app: web } }
  handle:
    signal: { signal: SIGHUP, container: nginx, process: nginx }
    verify:
      workers: Renewed
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s, approval: Required } # opens when a person has said so
  windows: # outside of them nothing begins, and no wave opens
    - { cron: "0 2 * * 1-5", duration: 3h, timeZone: Europe/Berlin }
