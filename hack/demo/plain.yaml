# For contrast: five pods that mount their ConfigMap as everybody does.
apiVersion: v1
kind: ConfigMap
metadata: { name: plain-config, namespace: shop }
data: { version: v1 }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: plain, namespace: shop }
spec:
  replicas: 5
  selector: { matchLabels: { app: plain } }
  template:
    metadata: { labels: { app: plain, fleetreload.dev/inject: "false" } }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      securityContext: { runAsNonRoot: true, runAsUser: 65532, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: files
          image: localhost/busybox:1
          command: [httpd, -f, -p, "8080", -h, /config]
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 }
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: config, mountPath: /config }]
      volumes:
        - name: config
          configMap: { name: plain-config }
