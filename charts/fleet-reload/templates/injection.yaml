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
  # The same workloads are held to the waves: the size of a ReplicaSet stays within its label fleetreload.dev/reach, and the controller of a StatefulSet or
  # DaemonSet keeps its healthy pods. This always fails open, and never sees an eviction or a person's delete.
  {{- range $by := list "pods" "inject" "protect" }}
  - name: {{ $by }}.hold.fleetreload.dev
    admissionReviewVersions: [v1]
    clientConfig:
      service: { namespace: {{ $.Release.Namespace }}, name: {{ $name }}-webhook, path: /hold, port: 443 }
    rules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [replicasets], scope: Namespaced }
      - { apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods], scope: Namespaced }
    matchConditions:
      - name: the-controllers
        expression: >-
          request.userInfo.username == 'system:kube-controller-manager' || request.userInfo.username in (request.operation == 'DELETE'
          ? ['system:serviceaccount:kube-system:statefulset-controller', 'system:serviceaccount:kube-system:daemon-set-controller']
          : ['system:serviceaccount:kube-system:deployment-controller'])
    objectSelector:
      matchExpressions:
        - { key: fleetreload.dev/inject, {{ if eq $by "pods" }}operator: In, values: ["true"]{{ else }}operator: NotIn, values: ["true", "false"]{{ end }} }
    namespaceSelector:
      matchExpressions:
        - { key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system, {{ $.Release.Namespace }}] }
        {{- with $.Values.namespaces }}
        - { key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }} }
        {{- end }}
        {{- if ne $by "pods" }}
        - { key: fleetreload.dev/{{ $by }}, operator: In, values: ["true"] }
        {{- end }}
        {{- if eq $by "protect" }}
        - { key: fleetreload.dev/inject, operator: NotIn, values: ["true"] }
        {{- end }}
    failurePolicy: Ignore
    timeoutSeconds: 10
    sideEffects: NoneOnDryRun
  {{- end }}
---
# A refused template stays refused while the webhook is away. A write that gives the set all replicas passes, since the Deployment may have no other pod.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-refused
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Ignore
  matchConstraints:
    objectSelector:
      matchExpressions: [{ key: fleetreload.dev/reach, operator: Exists }]
    resourceRules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [replicasets] }
  variables:
    - name: bound
      expression: object.metadata.?labels[?'fleetreload.dev/reach'].orValue('').split('.')
  validations:
    - expression: >-
        variables.bound[0] != 'refused' || object.spec.replicas <= int(variables.bound[1]) || object.spec.replicas <= oldObject.spec.replicas
        || object.spec.replicas >= int(object.metadata.annotations['deployment.kubernetes.io/desired-replicas'])
      message: this pod template failed its rollout. Undo the release, release a fix, or remove the label fleetreload.dev/reach from this ReplicaSet
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-refused
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}-refused
  validationActions: [Deny]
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
