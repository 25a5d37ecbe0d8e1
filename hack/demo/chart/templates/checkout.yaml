{{- $config := printf "server { listen 8080; %s location / { return 200 \"%s\"; } }" (.Values.more | default "") .Values.version }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: checkout
  annotations: { fleetreload.dev/change: {{ .Values.commit | default .Chart.Version | quote }} }
data:
  default.conf: {{ quote $config }}
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: checkout }
spec:
  replicas: {{ .Values.replicas | default 4 }}
  progressDeadlineSeconds: 86400
  selector: { matchLabels: { app: checkout } }
  template:
    metadata:
      labels: { app: checkout }
      annotations: { checksum/config: {{ sha256sum $config | quote }} }
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: { runAsNonRoot: true, runAsUser: 101, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: nginx
          image: {{ .Values.image }}
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: config, mountPath: /etc/nginx/conf.d }, { name: tmp, mountPath: /tmp }]
      volumes: [{ name: config, configMap: { name: checkout } }, { name: tmp, emptyDir: {} }]
