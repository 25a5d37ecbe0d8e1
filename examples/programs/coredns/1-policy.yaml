apiVersion: v1
kind: Namespace
metadata:
  name: program-coredns
  labels: { fleetreload.dev/protect: manual } # for each pod in it: the program's own manifest needs no change
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: coredns
  namespace: program-coredns
spec:
  sources:
    - configMap: { name: coredns-config }
  targets:
    selector: { matchLabels: { app: coredns } }
  handle:
    signal: { signal: SIGUSR1, process: coredns }
    retries: 0
  preflight:
    command: { staysUp: 15s } # a trial start: CoreDNS has no checker, and a refusal stands in its log alone
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
