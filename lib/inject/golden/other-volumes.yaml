# What shows no source stays as it is: a file on the node's disk, another ConfigMap, a claim, what the pod says of itself. So does an unmounted volume's name.
policy:
  sources: [{ configMap: { name: web-config } }]
  handle: { http: { port: 8080, path: /-/reload } }
pod:
  metadata: { name: other-volumes, labels: { app: web } }
  spec:
    containers:
      - name: app
        image: localhost/busybox:1
        volumeMounts:
          - { name: scratch, mountPath: /scratch }
          - { name: other, mountPath: /etc/other.conf, subPath: other.conf }
          - { name: data, mountPath: /data }
          - { name: about, mountPath: /about }
    volumes:
      - { name: scratch, emptyDir: {} }
      - { name: other, configMap: { name: other-config } }
      - { name: same-name-as-a-configmap, secret: { secretName: web-config } }
      - { name: conf, configMap: { name: web-config } }
      - { name: data, persistentVolumeClaim: { claimName: data } }
      - { name: about, downwardAPI: { items: [{ path: labels, fieldRef: { fieldPath: metadata.labels } }] } }
---
kind: injected
policy: web
pod:
  metadata:
    name: other-volumes
    labels:
      app: web
    annotations:
      backup.velero.io/backup-volumes-excludes: conf,fleet-state
  spec:
    containers:
      - name: app
        image: localhost/busybox:1
        volumeMounts:
          - name: scratch
            mountPath: /scratch
          - name: other
            mountPath: /etc/other.conf
            subPath: other.conf
          - name: data
            mountPath: /data
          - name: about
            mountPath: /about
    volumes:
      - name: scratch
        emptyDir: {}
      - name: other
        configMap:
          name: other-config
      - name: same-name-as-a-configmap
        secret:
          secretName: web-config
      - name: conf
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
      - name: data
        persistentVolumeClaim:
          claimName: data
      - name: about
        downwardAPI:
          items:
            - path: labels
              fieldRef:
                fieldPath: metadata.labels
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
          - name: fleet-token
            mountPath: /var/run/secrets/kubernetes.io/serviceaccount
            readOnly: true
