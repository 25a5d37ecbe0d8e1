{{- define "fleet-reload.externalRules" }}
  - apiGroups: [fleetreload.dev]
    resources: [externalconfigs]
    verbs: [list, watch]
  - apiGroups: [fleetreload.dev]
    resources: [externalconfigs/status]
    verbs: [patch]
{{- end }}
{{- define "fleet-reload.externalProtectedRules" }}
  # The admission policy below restricts writes to objects that this controller created.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, create, update]
  # Resolve a Service, and check that it leads to a pod in the same namespace.
  - apiGroups: [""]
    resources: [services, pods]
    verbs: [get]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  {{- if .Values.secrets.enabled }}
  # Read credentials, which are only sent to the origin in their fleetreload.dev/send-to annotation, and write target Secrets.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, update]
  {{- end }}
{{- end }}
{{- if .Values.externalConfig.enabled }}
{{- $name := include "fleet-reload.name" . }}
{{- $labels := include "fleet-reload.labels" . }}
{{- $subjects := printf "subjects:\n  - kind: ServiceAccount\n    name: %s-external\n    namespace: %s" $name .Release.Namespace }}
{{- $brokers := dict }}
{{- range .Values.messages.receivers }}{{ if .broker }}{{ $_ := set $brokers .name .broker }}{{ end }}{{ end }}
# The ExternalConfig controller talks to untrusted servers, so it runs separately from the operator and cannot change pods.
# While it is down, the last copied content is kept. It is safe to run two instances at once.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-external
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: 1
  selector:
    matchLabels: {{- include "fleet-reload.externalSelector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "fleet-reload.externalSelector" . | nindent 8 }}
        app.kubernetes.io/part-of: fleet-reload
        app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ $name }}-external
      terminationGracePeriodSeconds: 10
      {{- include "fleet-reload.scheduling" . }}
      containers:
        - name: external
          image: {{ include "fleet-reload.image" (list .Values.image .Chart) }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/usr/bin/node, --disable-sigusr1, --max-semi-space-size=4, /app/external.mjs]
          args:
            {{- with .Values.namespaces }}
            - --namespaces={{ join "," . }}
            {{- end }}
            {{- range $list, $entries := .Values.egress }}
            {{- with $entries }}
            - {{ printf "--egress-%s=%s" $list (include "fleet-reload.egressEntries" .) | quote }}
            {{- end }}
            {{- end }}
            {{- if $brokers }}
            - {{ printf "--brokers=%s" (toJson $brokers | replace "$" "$$") | quote }}
            {{- end }}
            - --metrics-secret={{ include "fleet-reload.metricsSecret" . }}
            - --log-level={{ .Values.logLevel }}
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # Each DNS lookup occupies a thread, for several seconds if the name server does not respond. Lookups can use half of the pool,
            # so with the default of 4, one namespace could block all others.
            - { name: UV_THREADPOOL_SIZE, value: "64" }
            {{- include "fleet-reload.proxyEnv" .Values.proxy }}
            {{- with .Values.metrics.tokenSecret }}
            - name: METRICS_TOKEN
              valueFrom: { secretKeyRef: { name: {{ . }}, key: token } }
            {{- end }}
          ports:
            - { name: hints, containerPort: 8080 }
            {{- if $brokers }}
            - { name: relay, containerPort: 8081 }
            {{- end }}
            - { name: http, containerPort: 9090 }
            - { name: probes, containerPort: 9091 }
          readinessProbe:
            httpGet: { path: /readyz, port: probes }
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /healthz, port: probes }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{- toYaml .Values.externalConfig.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          {{- if $brokers }}
          volumeMounts:
            {{- range $receiver, $_ := $brokers }}
            - { name: messages-{{ $receiver }}, mountPath: /etc/fleet-reload/messages/{{ $receiver }}, readOnly: true }
            {{- end }}
      volumes:
        {{- range .Values.messages.receivers }}
        {{- if .broker }}
        - name: messages-{{ .name }}
          secret: { secretName: {{ .secret }}, optional: true }
        {{- end }}
        {{- end }}
          {{- end }}
{{- if .Values.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}-external
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "fleet-reload.externalSelector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { protocol: TCP, port: 8080 }
        - { protocol: TCP, port: 9090 }
    {{- if $brokers }}
    - from:
        - podSelector:
            matchLabels: {{- include "fleet-reload.selector" . | nindent 14 }}
      ports:
        - { protocol: TCP, port: 8081 }
    {{- end }}
{{- end }}
---
# Receives signed webhooks that trigger a refresh. To accept them from outside the cluster, point an Ingress at this Service.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-external
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  selector: {{- include "fleet-reload.externalSelector" . | nindent 4 }}
  ports:
    - { name: hints, port: 80, targetPort: hints }
    {{- if $brokers }}
    # Used only by the operator, to relay notifications to brokers.
    - { name: relay, port: 8081, targetPort: relay }
    {{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-external
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
{{- if not .Values.namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-external
  labels: {{- $labels | nindent 4 }}
rules:
  {{- include "fleet-reload.externalRules" . }}
---
# The operator binds this role in each namespace that has the fleetreload.dev/protect label: see protected.yaml.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-external-protected
  labels: {{- $labels | nindent 4 }}
rules:
  {{- include "fleet-reload.externalProtectedRules" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}-external
  labels: {{- $labels | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}-external
{{ $subjects }}
{{- end }}
{{- range .Values.namespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-external
  namespace: {{ . | quote }}
  labels: {{- $labels | nindent 4 }}
rules:
  {{- include "fleet-reload.externalRules" $ }}
  {{- include "fleet-reload.externalProtectedRules" $ }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-external
  namespace: {{ . | quote }}
  labels: {{- $labels | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-external
{{ $subjects }}
{{- end }}
---
# RBAC cannot express "only objects that it created", so this rule enforces it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-external
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConditions:
    - name: the-program-for-external-configs
      expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ $name }}-external'
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [configmaps, secrets]
  variables:
    - name: labelsBefore
      expression: "oldObject == null ? {} : oldObject.metadata.?labels.orValue({})"
    - name: annotationsBefore
      expression: "oldObject == null ? {} : oldObject.metadata.?annotations.orValue({})"
    # A restore from a backup drops the owner, and keeps this annotation.
    - name: isRestored
      expression: >-
        'fleetreload.dev/copied-for' in variables.annotationsBefore
        && !oldObject.metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false))
  validations:
    {{- include "fleet-reload.onlyWithLabel" . }}
    - expression: >-
        (variables.isRestored ? [object] : [object, oldObject]).all(it, it == null || it.metadata.?ownerReferences.orValue([]).exists(owner,
        owner.kind == 'ExternalConfig' && owner.apiVersion.startsWith('fleetreload.dev/') && owner.?controller.orValue(false)))
      message: this account can only write ConfigMaps and Secrets that belong to an ExternalConfig
    # Kubernetes populates a service-account-token Secret with a token for whichever account the Secret names.
    - expression: request.resource.resource != 'secrets' || dyn(object).type == 'Opaque'
      message: this account can only write Secrets of type Opaque
    # Other tools load or copy objects based on labels and annotations. Those that a user has added can stay.
    {{- $keys := include "fleet-reload.copyLabelKeys" . | fromJsonArray }}
    - expression: >-
        object.metadata.?labels.orValue({}).all(key, {{ with $keys }}key in {{ toJson . }} || {{ end }}variables.labelsBefore[?key] == object.metadata.labels[?key])
        && object.metadata.?annotations.orValue({}).all(key, key in {{ concat (list "fleetreload.dev/version" "fleetreload.dev/changed-by" "fleetreload.dev/copied-for") $keys | toJson }}
        || variables.annotationsBefore[?key] == object.metadata.annotations[?key])
      message: this account can only set its own annotations, and the labels and annotations listed in the copyLabels Helm value
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-external
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}-external
  validationActions: [Deny]
{{- $awsAccounts := dict }}
{{- range .Values.externalConfig.awsServiceAccounts }}
{{- if eq .namespace $.Release.Namespace }}
{{- fail "externalConfig.awsServiceAccounts names the namespace of this release: ExternalConfigs may not use the identities of Fleet Reload" }}
{{- end }}
{{- if and $.Values.namespaces (not (has .namespace $.Values.namespaces)) }}
{{- fail (printf "externalConfig.awsServiceAccounts names %s, and namespaces does not" .namespace) }}
{{- end }}
{{- $_ := set $awsAccounts .namespace (append (get $awsAccounts .namespace | default list) .name) }}
{{- end }}
{{- range $namespace, $accounts := $awsAccounts }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-external-aws
  namespace: {{ $namespace | quote }}
  labels: {{- $labels | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [serviceaccounts]
    resourceNames: {{ toJson $accounts }}
    verbs: [get]
  - apiGroups: [""]
    resources: [serviceaccounts/token]
    resourceNames: {{ toJson $accounts }}
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-external-aws
  namespace: {{ $namespace | quote }}
  labels: {{- $labels | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-external-aws
{{ $subjects }}
{{- end }}
{{- if $awsAccounts }}
---
# RBAC cannot limit the audience of a token, so this rule does. The API server does not accept such a token for authentication.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-external-aws
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConditions:
    - name: the-program-for-external-configs
      expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ $name }}-external'
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [serviceaccounts/token]
  validations:
    - expression: object.spec.audiences == ['sts.amazonaws.com'] && object.spec.expirationSeconds <= 600
      message: this account can only request tokens for sts.amazonaws.com that are valid for 10 minutes
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-external-aws
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}-external-aws
  validationActions: [Deny]
{{- end }}
{{- if .Values.roles.create }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-external-view
  labels:
    {{- $labels | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [fleetreload.dev]
    resources: [externalconfigs]
    verbs: [get, list, watch]
---
# An ExternalConfig can write ConfigMaps and Secrets in its namespace, which the edit role already allows.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-external-edit
  labels:
    {{- $labels | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [fleetreload.dev]
    resources: [externalconfigs]
    verbs: [get, list, watch, create, patch, update, delete, deletecollection]
{{- end }}
{{- end }}
