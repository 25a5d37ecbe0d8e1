apiVersion: v1
kind: Namespace
metadata:
  name: program-postgres
  labels: { fleetreload.dev/protect: manual } # for each pod in it: the program's own manifest needs no change
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: postgres
  namespace: program-postgres
spec:
  sources:
    - configMap: { name: postgres-config } # pg_hba.conf
    - secret: { name: postgres-tls }
  targets:
    selector: { matchLabels: { app: postgres } }
  handle:
    signal: { signal: SIGHUP, process: postgres }
    retries: 0
  preflight:
    command: # PostgreSQL says in its log alone what it refuses: so a server with no data starts on the edit, and ends
      command:
        - gosu
        - postgres
        - sh
        - -c
        - >-
          initdb --no-sync /tmp/db >/dev/null && pg_ctl start -w -D /tmp/db -o "-c hba_file=/etc/postgresql/pg_hba.conf
          -c ssl=on -c ssl_cert_file=/etc/postgresql-tls/tls.crt -c ssl_key_file=/etc/postgresql-tls/tls.key"
  waves:
    - { upTo: 1, bake: 30s }
    - { upTo: 100%, bake: 30s }
