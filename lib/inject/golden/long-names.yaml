# Names of objects may be longer than those of volumes, and have dots: what the pod starts on has a volume of a name that fits.
policy:
  sources:
    - configMap: { name: checkout-payments-eu-central-1-configuration-of-the-front-end }
    - secret: { name: web.tls }
  handle: { http: { port: 8080, path: /-/reload } }
pod:
  metadata: { name: long-names, labels: { app: web } }
  spec:
    containers:
      - name: app
        image: localhost/busybox:1
        volumeMounts: [{ name: conf, mountPath: /etc/app }]
    volumes: [{ name: conf, configMap: { name: checkout-payments-eu-central-1-configuration-of-the-front-end } }]
---
kind: injected
policy: web
pod:
  metadata:
    name: long-names
    labels:
      app: web
    annotations:
      backup.velero.io/backup-volumes-excludes: conf,fleet-state
  spec:
    containers:
      - name: app
        image: localhost/busybox:1
        volumeMounts:
          - name: conf
            mountPath: /etc/app
            readOnly: true
            subPath: files
    volumes:
      - name: conf
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
      - name: checkout-payments-eu-central-1-configura-5649f94f-stable
        configMap:
          name: checkout-payments-eu-central-1-configuration-of-the-front-end-stable
          optional: true
      - name: web-tls-15543e4f-stable
        secret:
          secretName: web.tls-stable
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
            value: '[{"name":"conf","sources":[{"source":"configmaps/checkout-payments-eu-central-1-configuration-of-the-front-end","optional":false,"mode":420}]}]'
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
          - name: checkout-payments-eu-central-1-configura-5649f94f-stable
            mountPath: /fleet/bootstrap/configmaps/checkout-payments-eu-central-1-configuration-of-the-front-end
            readOnly: true
          - name: web-tls-15543e4f-stable
            mountPath: /fleet/bootstrap/secrets/web.tls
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
