{{- $name := include "fleet-reload.name" . }}
{{- $labels := include "fleet-reload.labels" . }}
{{- $certManager := .Values.injection.certManager }}
# Pods labelled fleetreload.dev/inject: "true", or of a namespace with that label, that a policy selects get their sidecar, or their pin, as they are made.
# webhook.yaml has the program that answers.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-webhook
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  selector: {{- include "fleet-reload.webhookSelector" . | nindent 4 }}
  ports:
    - { name: webhook, port: 443, targetPort: webhook }
---
# Without a caBundle: the leader, or cert-manager, keeps its CA there, and no upgrade takes it away.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
  {{- if $certManager.enabled }}
  annotations:
    cert-manager.io/inject-ca-from: {{ .Release.Namespace }}/{{ $name }}-webhook
  {{- end }}
webhooks:
  - name: inject.fleetreload.dev
    admissionReviewVersions: [v1]
    clientConfig:
      service: { namespace: {{ .Release.Namespace }}, name: {{ $name }}-webhook, path: /inject, port: 443 }
    rules:
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods], scope: Namespaced }
    matchPolicy: Equivalent
    objectSelector:
      matchLabels: { fleetreload.dev/inject: "true" }
    # The cluster must be able to start without us, and we without ourselves.
    namespaceSelector:
      matchExpressions:
        - { key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system, {{ .Release.Namespace }}] }
        {{- with .Values.namespaces }}
        - { key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }} }
        {{- end }}
    failurePolicy: {{ .Values.injection.failurePolicy }}
    timeoutSeconds: 5
    # What another webhook adds to the pod after us may read the files, too.
    reinvocationPolicy: IfNeeded
    # A place that the pod takes in a wave.
    sideEffects: NoneOnDryRun
  # The same for pods of a labelled namespace, but for those that say false. A selector has no "or", so each of the two labels has a webhook.
  {{- range $webhook, $label := dict "namespaces" "inject" "protected" "protect" }}
  - name: {{ $webhook }}.fleetreload.dev
    admissionReviewVersions: [v1]
    clientConfig:
      service: { namespace: {{ $.Release.Namespace }}, name: {{ $name }}-webhook, path: /inject, port: 443 }
    rules:
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods], scope: Namespaced }
    matchPolicy: Equivalent
    objectSelector:
      matchExpressions:
        - { key: fleetreload.dev/inject, operator: NotIn, values: ["true", "false"] }
    namespaceSelector:
      matchLabels: { fleetreload.dev/{{ $label }}: "true" }
      matchExpressions:
        - { key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system, {{ $.Release.Namespace }}] }
        {{- if eq $label "protect" }}
        - { key: fleetreload.dev/inject, operator: NotIn, values: ["true"] }
        {{- end }}
        {{- with $.Values.namespaces }}
        - { key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }} }
        {{- end }}
    failurePolicy: {{ $.Values.injection.failurePolicy }}
    timeoutSeconds: 5
    reinvocationPolicy: IfNeeded
    sideEffects: NoneOnDryRun
  {{- end }}
{{- if $certManager.enabled }}
{{- if not $certManager.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-webhook
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  selfSigned: {}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-webhook
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  secretName: {{ $name }}-webhook
  issuerRef:
    {{- with $certManager.issuerRef }}{{ toYaml . | nindent 4 }}{{ else }}
    name: {{ $name }}-webhook
    {{- end }}
  dnsNames:
    - {{ $name }}-webhook.{{ .Release.Namespace }}.svc
  privateKey: { algorithm: ECDSA, rotationPolicy: Always }
{{- end }}
