# An app that Fleet Reload has never seen. It rereads `greeting`, and reads `region` only once.
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadClass
metadata: { name: demo }
spec:
  waves: [{ upTo: 1, bake: 3s }, { upTo: 100%, bake: 3s }] # not safe to copy
---
apiVersion: v1
kind: ConfigMap
metadata: { name: orders, namespace: shop }
data: { greeting: hello, region: east }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: orders
  namespace: shop
  annotations: { fleetreload.dev/delivery: Auto, fleetreload.dev/class: demo }
spec:
  replicas: 4
  selector: { matchLabels: { app: orders } }
  template:
    metadata: { labels: { app: orders } }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: app
          image: localhost/busybox:1
          command:
            - sh
            - -ec
            - |
              region=$(cat /config/region)
              load() {
                echo "$(cat /config/greeting) $region" >/tmp/next
                mv /tmp/next /tmp/index.html
              }
              load
              httpd -p 8080 -h /tmp
              while sleep 2; do load; done
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 }
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: config, mountPath: /config }, { name: tmp, mountPath: /tmp }]
      volumes: [{ name: config, configMap: { name: orders } }, { name: tmp, emptyDir: {} }]
