apiVersion: v1
kind: Namespace
metadata:
  name: program-mosquitto
  labels: { fleetreload.dev/protect: manual } # for each pod in it: the program's own manifest needs no change
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: mosquitto
  namespace: program-mosquitto
spec:
  sources:
    - configMap: { name: mosquitto-config }
  targets:
    selector: { matchLabels: { app: mosquitto } }
  handle:
    signal: { signal: SIGHUP, process: mosquitto }
    retries: 0
  preflight:
    command: { staysUp: 15s } # a trial start: Mosquitto has no checker, and a refusal stands in its log alone
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
