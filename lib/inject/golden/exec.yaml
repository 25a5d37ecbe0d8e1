# A command needs no shared processes. The app's own hook runs last, and its probe can be repeated.
policy:
  sources: [{ configMap: { name: web-config } }]
  handle: { exec: { container: app, command: [sh, -c, "echo 'it''s' && reload"] } }
pod:
  metadata: { name: exec, labels: { app: web } }
  spec:
    containers:
      - name: app
        image: localhost/busybox:1
        env: [{ name: DB, value: shop }]
        lifecycle: { postStart: { exec: { command: [touch, /tmp/started] } }, preStop: { sleep: { seconds: 1 } } }
        readinessProbe: { exec: { command: [ready, $(DB), $$(DB), $(date)] } }
        volumeMounts: [{ name: conf, mountPath: /etc/app }]
    volumes: [{ name: conf, configMap: { name: web-config } }]
---
kind: injected
policy: web
pod:
  metadata:
    name: exec
    labels:
      app: web
    annotations:
      backup.velero.io/backup-volumes-excludes: conf,fleet-state,fleet-command-e53f3b4b
  spec:
    containers:
      - name: app
        image: localhost/busybox:1
        env:
          - name: DB
            value: shop
        lifecycle:
          postStart:
            exec:
              command:
                - sh
                - -c
                - (FLEETRELOAD_LOOP=$1 sh -c 'eval "$FLEETRELOAD_LOOP"' </dev/null >/dev/null 2>&1 &); shift; exec "$@"
                - fleet-reload
                - |-
                  unset FLEETRELOAD_LOOP TMOUT
                  trap '' HUP TERM USR1 USR2
                  _home=$PWD
                  _check() { _p=$(command -v 'sh') && case $_p in */*) [ -x "$_p" ] ;; esac; }
                  _reload() { 'sh' '-c' 'echo '\''it'\'''\''s'\'' && reload'; }
                  _probe() { 'ready' 'shop' '$(DB)' '$(date)'; }
                  _end() {
                    kill -STOP "$1"
                    for _p in /proc/[0-9]*; do
                      read -r _stat <"$_p/stat" && set -- "$1" ${_stat##*) } && [ "$3" = "$1" ] && (_end "${_p##*/}")
                    done
                    case $1 in $_job | $_reader) kill -CONT "$1" ;; *) kill -KILL "$1" ;; esac
                  }
                  cd '/.fleet-reload' && command -v sleep && command -v tail || exit
                  [ -O loop ] && [ ! -h loop ] && [ ! -h loop/reload ] && read -r _last _result <loop/reload
                  rm -rf loop && mkdir -m 755 loop && cd loop && [ -O . ] && [ ! -h ../loop ] || exit
                  (umask 022; for _verb in check reload probe; do : >$_verb >$_verb.out; done; umask 077; : >refused)
                  echo "$_last lost" >reload
                  mkfifo -m 600 out timer && mkfifo -m 622 ask && exec 3<>ask || exit
                  while read -r _verb _id _seconds <&3; do
                    case $_seconds in '' | 0* | *[!0-9]*) continue ;; esac
                    case $_verb in
                      check | probe) ;;
                      reload) [ "$_id" = "$_last" ] && continue; _last=$_id; echo "$_id" >reload ;;
                      *) continue ;;
                    esac
                    exec 5<>timer 4<timer
                    sleep "$_seconds" >&5 3<&- 4<&- & _timer=$!
                    exec 5>&-
                    { tail -c 16384 <out >$_verb.out; echo 1<>timer; } 3<&- 4<&- & _reader=$!
                    { (trap - HUP TERM USR1 USR2; cd "$_home"; _$_verb); exit $?; } >out 2>&1 3<&- 4<&- & _job=$!
                    if (read -r _line <&4); then
                      if kill -KILL $_timer; then wait $_timer; else rm timer; mkfifo -m 600 timer; fi
                      wait $_job; _result=$?
                    else
                      for _p in /proc/[0-9]*/fd/[1-9]; do
                        [ "$_p" -ef out ] && _p=${_p%/fd/*} && (_end "${_p##*/}")
                      done
                      (_end $_reader); rm out; mkfifo -m 600 out
                      wait $_timer $_job; _result=late
                    fi
                    wait $_reader; exec 4<&-; jobs
                    [ $_verb != reload ] || [ $_result = 0 ] || tail -c 16384 reload.out >refused
                    echo "$_id $_result" >$_verb
                  done
                - touch
                - /tmp/started
          preStop:
            sleep:
              seconds: 1
        readinessProbe:
          exec:
            command:
              - ready
              - $(DB)
              - $$(DB)
              - $(date)
        volumeMounts:
          - name: conf
            mountPath: /etc/app
            readOnly: true
            subPath: files
          - name: fleet-command-e53f3b4b
            mountPath: /.fleet-reload
    volumes:
      - name: conf
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
      - name: web-config-stable
        configMap:
          name: web-config-stable
          optional: true
      - name: fleet-state
        emptyDir:
          medium: Memory
          sizeLimit: 8Mi
      - name: fleet-token
        projected:
          sources:
            - serviceAccountToken:
                audience: fleetreload.dev
                expirationSeconds: 3600
                path: token
      - name: fleet-ca
        configMap:
          name: fleetreload-ca
          optional: true
      - name: fleet-command-e53f3b4b
        emptyDir:
          medium: Memory
          sizeLimit: 1Mi
    initContainers:
      - name: fleet-reload
        image: localhost/fleet-reload-sidecar:dev
        restartPolicy: Always
        env:
          - name: FLEETRELOAD_OPERATOR
            value: fleet-reload.fleet-reload-system.svc:8443
          - name: FLEETRELOAD_HEALTH_PORT
            value: none
          - name: FLEETRELOAD_VOLUMES
            value: '[{"name":"conf","sources":[{"source":"configmaps/web-config","optional":false,"mode":420}]}]'
        startupProbe:
          exec:
            command:
              - /usr/bin/node
              - --disable-sigusr1
              - /app/sidecar.cjs
              - startup
          periodSeconds: 1
          timeoutSeconds: 15
          failureThreshold: 86400
        resources:
          requests:
            cpu: 5m
            memory: 24Mi
          limits:
            memory: 104Mi
        securityContext:
          runAsNonRoot: true
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
              - ALL
          seccompProfile:
            type: RuntimeDefault
        volumeMounts:
          - name: conf
            mountPath: /fleet/volumes/conf
          - name: web-config-stable
            mountPath: /fleet/bootstrap/configmaps/web-config
            readOnly: true
          - name: fleet-state
            mountPath: /fleet/state
          - name: fleet-token
            mountPath: /fleet/token
            readOnly: true
          - name: fleet-ca
            mountPath: /fleet/ca
            readOnly: true
          - name: fleet-command-e53f3b4b
            mountPath: /fleet/commands
            readOnly: true
          - name: fleet-token
            mountPath: /var/run/secrets/kubernetes.io/serviceaccount
            readOnly: true
