{{- $name := include "fleet-reload.name" . }}
{{- $labels := include "fleet-reload.labels" . }}
{{- if .Values.defaultClass.create }}
# A hook, because Helm cannot create an object in the same step as its CRD. An upgrade applies the class again.
# The delete policy replaces Helm's default, which would delete the class at each upgrade, with all edits of it.
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadClass
metadata:
  name: default
  labels: {{- $labels | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: hook-failed
    {{- /* Helm keeps the class, too. Argo CD 3.2 can leave its finalizer on a hook, and would then wait for the deletion for ever. */}}
    argocd.argoproj.io/sync-options: Delete=false
spec: {{ toJson .Values.defaultClass.spec }}
---
{{- end }}
# Classes are read by the operator and the webhook.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-classes
  labels: {{- $labels | nindent 4 }}
rules:
  - apiGroups: [fleetreload.dev]
    resources: [reloadclasses]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}-classes
  labels: {{- $labels | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}-classes }
subjects:
  - { kind: ServiceAccount, name: {{ include "fleet-reload.account" . }}, namespace: {{ .Release.Namespace }} }
  - { kind: ServiceAccount, name: {{ $name }}-webhook, namespace: {{ .Release.Namespace }} }
  {{- if .Values.roles.create }}
  # A class is a part of people's policies, and no role in a namespace can let them read it.
  - { apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:authenticated" }
  {{- end }}
