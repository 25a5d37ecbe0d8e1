{{- $name := include "fleet-reload.name" . }}
{{- $account := include "fleet-reload.account" . }}
{{- $labels := include "fleet-reload.labels" . }}
{{- $secretsIn := include "fleet-reload.secretsIn" . }}
{{- $subjects := printf "subjects:\n  - kind: ServiceAccount\n    name: %s\n    namespace: %s" $account .Release.Namespace }}
{{- define "fleet-reload.policyRules" }}
  # It reads policies, and writes what came of them. account.yaml lets it create, change and delete only those that it generates.
  - apiGroups: [fleetreload.dev]
    resources: [reloadpolicies]
    verbs: [list, watch, create, patch, delete]
  - apiGroups: [fleetreload.dev]
    resources: [reloadpolicies/status]
    verbs: [patch]
  - apiGroups: [fleetreload.dev]
    resources: [reloads/status]
    verbs: [patch]
  # One Reload a rollout, kept as the record, collected beyond revisionHistoryLimit.
  - apiGroups: [fleetreload.dev]
    resources: [reloads]
    verbs: [list, watch, create, delete]
  # The fleet.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  # Pods that restart to get another config: a pod is let go of by its ReplicaSet, which makes another one, and is evicted when that one serves. account.yaml
  # bounds what may be changed of a pod. Pods that fail are deleted.
  - apiGroups: [""]
    resources: [pods]
    verbs: [patch, delete]
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  # How many pods they want, and how they replace them; and from which templates they make them: config that came with a template stays with it.
  - apiGroups: [apps]
    resources: [deployments, statefulsets, daemonsets, replicasets, controllerrevisions]
    verbs: [list, watch]
  # A Deployment's new template goes in waves by the sizes of its ReplicaSets. account.yaml bounds what may be changed of one.
  - apiGroups: [apps]
    resources: [replicasets]
    verbs: [patch]
  # Whether a controller of another kind, such as an Argo Rollout, makes its pods again, and how many it wants.
  - apiGroups: ["*"]
    resources: ["*/scale"]
    verbs: [get]
  # How many pods may be disrupted now: one that restarts to get another config is.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list, watch]
  # An autoscaler shows that a workload of one replica can run twice.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [list, watch]
  # What a container of the namespace must ask for: the sidecars of new pods do.
  - apiGroups: [""]
    resources: [limitranges]
    verbs: [list, watch]
  # It reads the sources; beside them it keeps each revision, and the stable one that pods boot on, as objects of the source's own kind.
  # A Role cannot grant this by label. So account.yaml refuses what the operator did not make.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, watch, create, update, delete]
  # It writes what happened. It lists why a StatefulSet or a DaemonSet could make no pod: their status does not say so.
  - apiGroups: [""]
    resources: [events]
    verbs: [create, list]
  {{- if .Values.jobGate }}
  # Jobs of smoke tests and of preflight. By name, as it looks at its own: none is listed or watched.
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, create, delete]
  {{- end }}
  {{- if .Values.podLogs }}
  # The gate `errors` counts lines. The reason for a refused edit quotes one, unless the pod reads a Secret.
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  {{- end }}
{{- end }}
{{- define "fleet-reload.secretRules" }}
  # The same for sources that are Secrets: so the content of a Secret stays in a Secret, and whoever may not read Secrets reads none here.
  # A metrics gate's token is a Secret that a policy names: it is sent only to the origin in the Secret's own annotation
  # fleetreload.dev/prometheus, so that who may write policies may not therefore read Secrets.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch, create, update, delete]
{{- end }}
# What the operator may do, and nothing else. The sidecars have no access to the API at all.
{{- if not .Values.serviceAccount.name }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $account }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
---
{{- end }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
rules:
  {{- if not .Values.namespaces }}
  {{- include "fleet-reload.policyRules" . }}
  {{- if eq $secretsIn "*" }}
  {{- include "fleet-reload.secretRules" . }}
  {{- end }}
  # In which zone a pod is, for waves that are spread. Of a Node it asks the metadata only.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list, watch]
  {{- end }}
  # Whether a namespace is frozen: an annotation on it. Of a Namespace it asks the metadata only.
  - apiGroups: [""]
    resources: [namespaces]
    {{- with .Values.namespaces }}
    resourceNames: {{ prepend . $.Release.Namespace | uniq | toJson }}
    {{- end }}
    verbs: [list, watch]
  {{- if not .Values.injection.certManager.enabled }}
  # Whom the API server trusts when it asks for injection: the leader's CA, in that one configuration.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    resourceNames: [{{ $name }}]
    verbs: [list, watch, patch]
  {{- end }}
  # Who dials: a sidecar's token is good for its own pod only.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
{{ $subjects }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ $name }}]
    verbs: [get, update]
  # A name cannot be asked of what is not there yet.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  # The leader's label, which the Service of the link selects: put on its own pod, taken off the others. It watches them to see that the leader's container has ended.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch, patch]
  # Its CA's key, which it changes in time, the key of Secrets' digests, and what it keeps for the webhook.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [fleet-reload-ca, fleet-reload-digest-key, {{ $name }}-webhook-keys]
    verbs: [get]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [fleet-reload-ca, {{ $name }}-webhook-keys]
    verbs: [update]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
{{ $subjects }}
{{- range .Values.namespaces }}
---
# The policies of {{ . }}.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-policies
  namespace: {{ . | quote }}
  labels: {{- $labels | nindent 4 }}
rules:
  {{- include "fleet-reload.policyRules" $ }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-policies
  namespace: {{ . | quote }}
  labels: {{- $labels | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-policies
{{ $subjects }}
{{- end }}
{{- range without (splitList "," $secretsIn) "" "*" }}
---
# Policies of {{ . }} may name Secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-secrets
  namespace: {{ . | quote }}
  labels: {{- $labels | nindent 4 }}
rules:
  {{- include "fleet-reload.secretRules" $ }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-secrets
  namespace: {{ . | quote }}
  labels: {{- $labels | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-secrets
{{ $subjects }}
{{- end }}
