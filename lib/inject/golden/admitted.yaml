# As the API server hands it to a webhook: with defaults, the API's token, and fields that we do not know. The token is none of ours.
policy:
  sources: [{ configMap: { name: web-config } }]
  handle: { signal: { container: nginx, process: nginx } }
pod:
  apiVersion: v1
  kind: Pod
  metadata:
    generateName: admitted-5c9d-
    labels: { app: web, pod-template-hash: 5c9d }
    ownerReferences: [{ apiVersion: apps/v1, kind: ReplicaSet, name: admitted-5c9d, uid: 0f8fad5b-d9cb-469f-a165-70867728950e, controller: true, blockOwnerDeletion: true }]
  spec:
    containers:
      - name: nginx
        image: localhost/nginx:1
        imagePullPolicy: IfNotPresent
        resources: {}
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
        volumeMounts:
          - { name: conf, mountPath: /etc/nginx/conf.d }
          - { name: kube-api-access-x7k2p, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
    dnsPolicy: ClusterFirst
    enableServiceLinks: true
    preemptionPolicy: PreemptLowerPriority
    priority: 0
    restartPolicy: Always
    schedulerName: default-scheduler
    securityContext: { runAsUser: 101 }
    serviceAccount: default
    serviceAccountName: default
    terminationGracePeriodSeconds: 30
    tolerations: [{ key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 300 }]
    volumes:
      - { name: conf, configMap: { name: web-config, defaultMode: 420 } }
      - name: kube-api-access-x7k2p
        projected:
          defaultMode: 420
          sources:
            - serviceAccountToken: { expirationSeconds: 3607, path: token }
            - configMap: { name: kube-root-ca.crt, items: [{ key: ca.crt, path: ca.crt }] }
            - downwardAPI: { items: [{ path: namespace, fieldRef: { apiVersion: v1, fieldPath: metadata.namespace } }] }
---
kind: injected
policy: web
pod:
  apiVersion: v1
  kind: Pod
  metadata:
    generateName: admitted-5c9d-
    labels:
      app: web
      pod-template-hash: 5c9d
    ownerReferences:
      - apiVersion: apps/v1
        kind: ReplicaSet
        name: admitted-5c9d
        uid: 0f8fad5b-d9cb-469f-a165-70867728950e
        controller: true
        blockOwnerDeletion: true
    annotations:
      backup.velero.io/backup-volumes-excludes: conf,fleet-state
  spec:
    containers:
      - name: nginx
        image: localhost/nginx:1
        imagePullPolicy: IfNotPresent
        resources: {}
        terminationMessagePath: /dev/termination-log
        terminationMessagePolicy: File
        volumeMounts:
          - name: conf
            mountPath: /etc/nginx/conf.d
            readOnly: true
            subPath: files
          - name: kube-api-access-x7k2p
            mountPath: /var/run/secrets/kubernetes.io/serviceaccount
            readOnly: true
    dnsPolicy: ClusterFirst
    enableServiceLinks: true
    preemptionPolicy: PreemptLowerPriority
    priority: 0
    restartPolicy: Always
    schedulerName: default-scheduler
    securityContext:
      runAsUser: 101
    serviceAccount: default
    serviceAccountName: default
    terminationGracePeriodSeconds: 30
    tolerations:
      - key: node.kubernetes.io/not-ready
        operator: Exists
        effect: NoExecute
        tolerationSeconds: 300
    volumes:
      - name: conf
        emptyDir:
          medium: Memory
          sizeLimit: 24Mi
      - name: kube-api-access-x7k2p
        projected:
          defaultMode: 420
          sources:
            - serviceAccountToken:
                expirationSeconds: 3607
                path: token
            - configMap:
                name: kube-root-ca.crt
                items:
                  - key: ca.crt
                    path: ca.crt
            - downwardAPI:
                items:
                  - path: namespace
                    fieldRef:
                      apiVersion: v1
                      fieldPath: metadata.namespace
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
    shareProcessNamespace: true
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
          runAsUser: 101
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
