apiVersion: v1
kind: Namespace
metadata:
  name: program-php-fpm
  labels: { fleetreload.dev/protect: manual } # for each pod in it: the program's own manifest needs no change
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: php
  namespace: program-php-fpm
spec:
  sources:
    - configMap: { name: php-config }
  targets:
    selector: { matchLabels: { app: php } }
  handle:
    exec:
      container: php
      command: [sh, -c, 'php-fpm -t && kill -USR2 $(grep -ls "^php-fpm: master" /proc/[0-9]*/cmdline | cut -d/ -f3)']
    retries: 0
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
