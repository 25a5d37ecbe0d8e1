apiVersion: v1
kind: List
items:
  - apiVersion: fleetreload.dev/v1alpha1
    kind: ReloadPolicy
    metadata: { name: web }
    spec:
      sources: [ { configMap: { name: web-config } } ]
      targets: { selector: { matchLabels: { app: web } } }
      handle: { http: { port: 8080, path: /-/reload } }
  - apiVersion: v1
    kind: Pod
    metadata: { name: pod, labels: { app: web } }
    spec: { initContainers: [ { name: fleet-reload, image: localhost/fleet-reload-sidecar:dev, restartPolicy: Always, env: [ { name: FLEETRELOAD_OPERATOR, value: fleet-reload.fleet-reload-system.svc:8443 }, { name: FLEETRELOAD_HEALTH_PORT, value: none }, { name: FLEETRELOAD_VOLUMES, value: '[{"name":"conf","sources":[{"source":"configmaps/web-config","optional":false,"mode":420}]}]' } ], startupProbe: { exec: { command: [ /usr/bin/node, --disable-sigusr1, /app/sidecar.cjs, startup ] }, periodSeconds: 1, timeoutSeconds: 15, failureThreshold: 86400 }, resources: { requests: { cpu: 5m, memory: 24Mi }, limits: { memory: 104Mi } }, securityContext: { runAsNonRoot: true, allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ ALL ] }, seccompProfile: { type: RuntimeDefault } }, volumeMounts: [ { name: conf, mountPath: /fleet/volumes/conf }, { name: web-config-stable, mountPath: /fleet/bootstrap/configmaps/web-config, readOnly: true }, { name: fleet-state, mountPath: /fleet/state }, { name: fleet-token, mountPath: /fleet/token, readOnly: true }, { name: fleet-ca, mountPath: /fleet/ca, readOnly: true }, { name: fleet-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true } ] } ], containers: [ { name: app, image: app, volumeMounts: [ { name: conf, mountPath: /etc/app, readOnly: true, subPath: files } ] } ], volumes: [ { name: conf, emptyDir: { medium: Memory, sizeLimit: 24Mi } }, { name: web-config-stable, configMap: { name: web-config-stable, optional: true } }, { name: fleet-state, emptyDir: { medium: Memory, sizeLimit: 8Mi } }, { name: fleet-token, projected: { sources: [ { serviceAccountToken: { audience: fleetreload.dev, expirationSeconds: 3600, path: token } } ] } }, { name: fleet-ca, configMap: { name: fleetreload-ca, optional: true } } ] }
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: nightly
spec:
  template:
    metadata:
      labels:
        app: web
        since: 2026-01-01 # not a time, to kubectl
        at: 12:30:45
    spec:
      volumes:
        - name: conf
          emptyDir: { medium: Memory, sizeLimit: 24Mi } # octal, as kubectl reads it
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
      restartPolicy: Always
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
              value: '[{"name":"conf","sources":[{"source":"configmaps/web-config","optional":false,"mode":256}]}]'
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
            runAsUser: 0
            runAsNonRoot: false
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
            - name: fleet-token
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
        # it checks the config
        - name: check
          image: app
          volumeMounts:
            - { name: conf, mountPath: /etc/app, readOnly: true, subPath: files }
      containers:
        - name: app
          image: app
          command:
            - sh
            - -c
            - |
              cat /etc/app/*
          volumeMounts:
            - mountPath: /etc/app
              name: conf
              readOnly: true # it never wrote
              subPath: files
