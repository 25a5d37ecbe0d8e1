{{- if and .Values.podDisruptionBudget.enabled (gt (int .Values.replicas) 1) }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "fleet-reload.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "fleet-reload.labels" . | nindent 4 }}
spec:
  minAvailable: 1
  # A pod that crashes serves nobody, so it must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "fleet-reload.selector" . | nindent 6 }}
{{- end }}
