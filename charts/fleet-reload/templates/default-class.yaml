{{- if .Values.defaultClass.create }}
{{- $name := printf "%s-class" (include "fleet-reload.name" .) }}
{{- $labels := include "fleet-reload.labels" . }}
{{- $spec := toJson .Values.defaultClass.spec }}
{{- /* Without a cluster, as in Argo CD, lookup finds nothing. */}}
{{- $live := dict }}
{{- if .Capabilities.APIVersions.Has "fleetreload.dev/v1alpha1/ReloadClass" }}
{{- $live = lookup "fleetreload.dev/v1alpha1" "ReloadClass" "" "default" }}
{{- end }}
{{- if not $live }}
# This is a hook because Helm cannot create an object in the same step as its CRD. It is left out if the class exists, because Helm 3 would fail on it.
# The delete policy replaces Helm's default, which would delete the class and any edits to it.
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadClass
metadata:
  name: default
  labels: {{- $labels | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: hook-failed
    {{- /* Argo CD would delete this hook after any failed sync, so the Job below creates the class there. */}}
    argocd.argoproj.io/hook: Skip
    argocd.argoproj.io/sync-options: Delete=false
    fleetreload.dev/chart-spec: {{ toJson $spec }}
spec: {{ $spec }}
---
{{- end }}
{{- $hasChanged := and (not (empty $live)) (ne $spec (dig "metadata" "annotations" "fleetreload.dev/chart-spec" "" $live)) }}
{{- $hook := printf "helm.sh/hook: %spost-rollback\nargocd.argoproj.io/hook: PostSync\nhelm.sh/hook-delete-policy: before-hook-creation,hook-succeeded" (ternary "post-install,post-upgrade," "" $hasChanged) }}
# This Job writes a changed value into the existing class. Helm could only delete the class and create it again, and policies would lack it meanwhile.
# A rollback renders nothing, so it always runs the Job. Argo CD runs it after each sync.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
  annotations: {{- $hook | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
  annotations: {{- $hook | nindent 4 }}
rules:
  - { apiGroups: [fleetreload.dev], resources: [reloadclasses], resourceNames: [default], verbs: [get, patch] }
  - { apiGroups: [fleetreload.dev], resources: [reloadclasses], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
  annotations: {{- $hook | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }} }
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
  annotations:
    {{- $hook | nindent 4 }}
    helm.sh/hook-weight: "1"
    helm.sh/hook-output-log-policy: hook-failed
spec:
  {{- include "fleet-reload.hookJob" (list . $name "update" "rollout/default-class.mjs" (dict "SPEC" $spec)) }}
---
# The operator restores the class if somebody deletes it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-restorer
  labels: {{- $labels | nindent 4 }}
rules:
  - { apiGroups: [fleetreload.dev], resources: [reloadclasses], verbs: [create] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}-restorer
  labels: {{- $labels | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}-restorer }
subjects:
  - { kind: ServiceAccount, name: {{ include "fleet-reload.account" . }}, namespace: {{ .Release.Namespace }} }
---
# RBAC cannot limit a create to one name.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ include "fleet-reload.name" . }}-account-class
  labels: {{- $labels | nindent 4 }}
spec:
  {{- include "fleet-reload.ofTheOperator" . }}
  matchConstraints:
    resourceRules:
      - { apiGroups: [fleetreload.dev], apiVersions: ["*"], operations: [CREATE], resources: [reloadclasses] }
  validations:
    - expression: request.name == 'default'
      message: the operator can only create the ReloadClass default
{{- include "fleet-reload.bound" (list . "class") }}
{{- end }}
