{{/* Helpers that several templates share. */}}

{{/* The base name of all resources. It contains the release name and fleet-reload, and leaves room for suffixes such as -webhook. */}}
{{- define "fleet-reload.name" -}}
{{- if contains "fleet-reload" .Release.Name }}{{ .Release.Name }}{{ else }}{{ .Release.Name | trunc 37 | trimSuffix "-" }}-fleet-reload{{ end }}
{{- end }}

{{- define "fleet-reload.account" -}}
{{ .Values.serviceAccount.name | default (include "fleet-reload.name" .) }}
{{- end }}

{{/* Selector labels for the operator's pods. */}}
{{- define "fleet-reload.selector" -}}
app.kubernetes.io/name: fleet-reload
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* Selector labels for the webhook's pods. */}}
{{- define "fleet-reload.webhookSelector" -}}
app.kubernetes.io/name: fleet-reload-webhook
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* Selector labels for the ExternalConfig controller's pods. */}}
{{- define "fleet-reload.externalSelector" -}}
app.kubernetes.io/name: fleet-reload-external
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "fleet-reload.labels" -}}
{{ include "fleet-reload.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{/* repository@digest, or repository:tag: (list .Values.image .Chart) */}}
{{- define "fleet-reload.image" -}}
{{- $image := index . 0 -}}{{- $chart := index . 1 -}}
{{- if $image.digest }}{{ $image.repository }}@{{ $image.digest }}{{ else }}{{ $image.repository }}:{{ $image.tag | default $chart.AppVersion }}{{ end }}
{{- end }}

{{/* Scheduling and security settings for the operator and webhook pods. */}}
{{- define "fleet-reload.scheduling" }}
      priorityClassName: {{ .Values.priorityClassName | default (include "fleet-reload.name" .) }}
      {{- include "fleet-reload.schedulingWithoutPriority" . }}
{{- end }}

{{/* For a pod that is created after an uninstall, when the chart's PriorityClass no longer exists. */}}
{{- define "fleet-reload.schedulingWithoutPriority" }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      tolerations:
        {{- with .Values.tolerations }}{{ toYaml . | nindent 8 }}{{ end }}
        # These pods keep no state, so they leave a dead node after 30 seconds. The default is five minutes.
        - { key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30 }
        - { key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30 }
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile: { type: RuntimeDefault }
{{- end }}

{{/* The operator option that lists the namespaces with Secret access: a,b for some, * for all, or empty for none. */}}
{{- define "fleet-reload.secretsIn" -}}
{{- if .Values.secrets.enabled -}}
{{- range .Values.secrets.namespaces }}{{ if and $.Values.namespaces (not (has . $.Values.namespaces)) }}{{ fail (printf "secrets.namespaces names %s, and namespaces does not" .) }}{{ end }}{{ end -}}
{{ .Values.secrets.namespaces | default .Values.namespaces | join "," | default "*" }}
{{- end }}
{{- end }}

{{/* The operator option that lists notification receivers. Each Secret's mount path is derived from the receiver's name. */}}
{{- define "fleet-reload.messages" -}}
{{- $receivers := list -}}
{{- range .Values.messages.receivers -}}
{{- $receiver := omit . "secret" "broker" -}}
{{- if .broker -}}
{{- if not $.Values.externalConfig.enabled }}{{ fail (printf "messages.receivers: %s has a broker. The program for ExternalConfigs speaks to brokers: set externalConfig.enabled=true." .name) }}{{ end -}}
{{- $_ := set $receiver "relay" (printf "http://%s-external.%s.svc:8081/%s" (include "fleet-reload.name" $) $.Release.Namespace .name) -}}
{{- end -}}
{{- $receivers = append $receivers $receiver -}}
{{- end -}}
{{ dict "cluster" .Values.messages.cluster "receivers" $receivers | toJson }}
{{- end }}
