{{- $data := dict "version" .Values.config }}
{{- if .Values.limits }}{{ $_ := set $data "limits" .Values.limits }}{{ end }}
{{- $hash := toJson $data | sha256sum }}
{{- $suffix := $hash | trunc 10 | replace "0" "g" | replace "1" "h" | replace "3" "k" | replace "a" "m" | replace "e" "t" }}
{{- $name := ternary (printf "web-config-%s" $suffix) "web-config" .Values.hashed }}
apiVersion: v1
kind: ConfigMap
metadata: { name: {{ $name }} }
data: {{ toJson $data }}
---
apiVersion: apps/v1
kind: {{ .Values.kind }}
metadata: { name: web }
spec:
  {{- if ne .Values.kind "DaemonSet" }}
  replicas: {{ .Values.replicas }}
  {{- end }}
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector: { matchLabels: { app: web } }
  {{- if eq .Values.kind "Deployment" }}
  strategy: {{ .Values.spec.strategy | default (dict "rollingUpdate" (dict "maxSurge" 1 "maxUnavailable" 0)) | toJson }}
  {{- end }}
  {{- range $field, $value := omit .Values.spec "strategy" }}
  {{ $field }}: {{ toJson $value }}
  {{- end }}
  template:
    metadata:
      labels: { app: web{{ if .Values.likeImage }}, version: {{ .Values.version }}{{ end }} }
      {{- if .Values.checksum }}
      annotations: { checksum/config: {{ $hash }} }
      {{- end }}
    spec:
      automountServiceAccountToken: false
      {{- if eq .Values.kind "DaemonSet" }}
      # Made-up nodes have no kubelet that could confirm the end of a pod.
      terminationGracePeriodSeconds: 0
      nodeSelector: { made-up: "true" }
      tolerations: [{ key: made-up, operator: Exists }, { key: node.kubernetes.io/not-ready, operator: Exists }]
      {{- else }}
      terminationGracePeriodSeconds: 1
      {{- end }}
      securityContext: { runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: app
          image: localhost/node:24
          command: [node, --input-type=module, -e, {{ toJson .Values.app }}]
          # Without a request, pods starve on a busy node.
          resources: { requests: { cpu: {{ .Values.cpu | default "50m" }} } }
          {{- if .Values.likeImage }}
          env: [{ name: VERSION, valueFrom: { fieldRef: { fieldPath: "metadata.labels['version']" } } }]
          terminationMessagePath: /dev/termination-{{ .Values.version }}
          {{- else }}
          env: [{ name: VERSION, value: {{ .Values.version }} }]
          {{- end }}
          readinessProbe: { httpGet: { path: /, port: 8080 }, periodSeconds: 1, timeoutSeconds: 5, failureThreshold: 1 }
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          volumeMounts: [{ name: config, mountPath: /config }]
      volumes:
        - name: config
          configMap:
            name: {{ $name }}
            items:
              - { key: version, path: version }
              {{- if .Values.limits }}
              - { key: limits, path: limits }
              {{- end }}
