{{- /* `helm test` runs a real rollout in a temporary namespace, and can only write to that namespace. An operator that is restricted to
some namespaces does not watch it. */}}
{{- $name := include "fleet-reload.name" . }}
{{- $there := printf "%s-test" $name }}
{{- $labels := include "fleet-reload.labels" . }}
{{- $image := include "fleet-reload.image" (list .Values.image .Chart) }}
{{- $pullSecrets := concat (.Values.imagePullSecrets | default list) (.Values.sidecar.imagePullSecrets | default list) | include "fleet-reload.secretNames" | splitList "," | compact }}
{{- define "fleet-reload.hook" }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: {{ . | quote }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}
{{- define "fleet-reload.locked" }}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
runAsNonRoot: true
capabilities: { drop: [ALL] }
seccompProfile: { type: RuntimeDefault }
{{- end }}
{{- if not .Values.namespaces }}
apiVersion: v1
kind: Namespace
metadata:
  name: {{ $there }}
  labels:
    {{- $labels | nindent 4 }}
    fleetreload.dev/protect: manual
    pod-security.kubernetes.io/enforce: restricted
  {{- include "fleet-reload.hook" -3 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-test
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
  {{- include "fleet-reload.hook" -2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: rollout
  namespace: {{ $there }}
  labels: {{- $labels | nindent 4 }}
  {{- include "fleet-reload.hook" -2 }}
rules:
  - apiGroups: [fleetreload.dev]
    resources: [reloadpolicies, reloads]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, patch]
  - apiGroups: [apps]
    resources: [deployments/scale]
    verbs: [patch]
  {{- if $pullSecrets }}
  # The test's pod copies the pull Secrets, so that Helm never stores their content.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: rollout
  namespace: {{ $there }}
  labels: {{- $labels | nindent 4 }}
  {{- include "fleet-reload.hook" -2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: rollout }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-test, namespace: {{ .Release.Namespace }} }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-test
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
  {{- include "fleet-reload.hook" -2 }}
data:
  rollout.mjs: |
    {{- .Files.Get "rollout/rollout.mjs" | nindent 4 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: program
  namespace: {{ $there }}
  labels: {{- $labels | nindent 4 }}
  {{- include "fleet-reload.hook" -2 }}
data:
  app.mjs: |
    {{- .Files.Get "rollout/app.mjs" | nindent 4 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: app
  namespace: {{ $there }}
  labels: {{- $labels | nindent 4 }}
  {{- include "fleet-reload.hook" -2 }}
data:
  version: v1
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: app
  namespace: {{ $there }}
  labels: {{- $labels | nindent 4 }}
  {{- include "fleet-reload.hook" -1 }}
spec:
  sources:
    - configMap: { name: app }
  targets: { selector: { matchLabels: { app: app } } }
  handle:
    http: { port: 8080, path: / }
    verify:
      http: { port: 8080, path: /, equals: { source: app, key: version } }
  waves:
    - { upTo: 1, bake: 2s }
    - { upTo: 100%, bake: 0s }
---
# The test scales this up after the operator has seen the policy, so that the pods get the sidecar.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: app
  namespace: {{ $there }}
  labels: {{- $labels | nindent 4 }}
  {{- include "fleet-reload.hook" -1 }}
spec:
  replicas: 0
  selector: { matchLabels: { app: app } }
  template:
    metadata:
      labels: { app: app{{ range $key, $value := .Values.podLabels }}{{ if ne $key "app" }}, {{ quote $key }}: {{ quote $value }}{{ end }}{{ end }} }
      {{- with .Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      nodeSelector: { kubernetes.io/os: linux }
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: app
          image: {{ $image }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/usr/bin/node, /program/app.mjs]
          readinessProbe:
            httpGet: { path: /, port: 8080 }
            periodSeconds: 1
          resources:
            requests: { cpu: 5m, memory: 32Mi }
            limits: { memory: 128Mi }
          securityContext: {{- include "fleet-reload.locked" . | nindent 12 }}
          volumeMounts:
            - { name: config, mountPath: /config }
            - { name: program, mountPath: /program }
      volumes:
        - name: config
          configMap: { name: app }
        - name: program
          configMap: { name: program }
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
    {{- with .Values.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  {{- include "fleet-reload.hook" 0 }}
    {{- with .Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  serviceAccountName: {{ $name }}-test
  restartPolicy: Never
  nodeSelector: { kubernetes.io/os: linux }
  {{- with .Values.tolerations }}
  tolerations: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets: {{- toYaml . | nindent 4 }}
  {{- end }}
  containers:
    - name: rollout
      image: {{ $image }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command: [/usr/bin/node, /rollout/rollout.mjs]
      env:
        - { name: NAMESPACE, value: {{ $there }} }
        - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
      resources:
        requests: { cpu: 5m, memory: 64Mi }
        limits: { memory: 192Mi }
      securityContext: {{- include "fleet-reload.locked" . | nindent 8 }}
      volumeMounts:
        - { name: rollout, mountPath: /rollout }
        {{- range $i, $secret := $pullSecrets }}
        - { name: pull-{{ $i }}, mountPath: /pull-secrets/{{ $secret }} }
        {{- end }}
  volumes:
    {{- range $i, $secret := $pullSecrets }}
    - name: pull-{{ $i }}
      secret: { secretName: {{ quote $secret }}, optional: true }
    {{- end }}
    - name: rollout
      configMap: { name: {{ $name }}-test }
{{- end }}
