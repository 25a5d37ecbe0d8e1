{{- if .Values.prometheusRule.enabled }}
{{- $name := include "fleet-reload.name" . }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "fleet-reload.labels" . | nindent 4 }}
    {{- with .Values.prometheusRule.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- .Files.Get "alerts/rules.yaml"
    | replace "job=\"fleet-reload-metrics\"" (printf "job=%q" (.Values.prometheusRule.job | default (printf "%s-metrics" $name)))
    | replace "docs/operations/troubleshooting.md" .Values.prometheusRule.runbooks
    | nindent 2 }}
{{- end }}
