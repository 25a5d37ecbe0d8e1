{{- if .Values.networkPolicy.enabled }}
# Allows ingress to the operator's sidecar and metrics ports from anywhere, and to its slot port from the webhook only.
# Kubelet probes still work, because a node can always reach its own pods.
# The open ports have no peer selector, because the API server and hostNetwork pods connect from node addresses, which no selector matches.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "fleet-reload.name" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "fleet-reload.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "fleet-reload.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { protocol: TCP, port: 8443 }
        - { protocol: TCP, port: 9090 }
    {{- if .Values.webhook.hostNetwork }}
    # The webhook has a node's address, so only its token protects the slot port.
    - ports:
    {{- else }}
    - from:
        - podSelector:
            matchLabels: {{- include "fleet-reload.webhookSelector" . | nindent 14 }}
      ports:
    {{- end }}
        - { protocol: TCP, port: 9443 }
---
# Allows ingress to the webhook's admission and metrics ports.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "fleet-reload.name" . }}-webhook
  namespace: {{ .Release.Namespace }}
  labels: {{- include "fleet-reload.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "fleet-reload.webhookSelector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { protocol: TCP, port: {{ .Values.webhook.port }} }
    {{- with .Values.networkPolicy.webhookFrom }}
    {{- if $.Values.webhook.hostNetwork }}{{ fail "networkPolicy.webhookFrom has no effect with webhook.hostNetwork: use the firewall of your nodes" }}{{ end }}
      from: {{- toYaml . | nindent 8 }}
    - ports:
    {{- end }}
        - { protocol: TCP, port: {{ .Values.webhook.metricsPort }} }
{{- end }}
