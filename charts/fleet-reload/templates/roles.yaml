{{- if .Values.roles.create }}
{{- $name := include "fleet-reload.name" . }}
{{- $labels := include "fleet-reload.labels" . }}
# What people may do with our kinds, by the roles that they have already.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-view
  labels:
    {{- $labels | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [fleetreload.dev]
    resources: [reloadpolicies, reloads]
    verbs: [get, list, watch]
---
# Who approves, pauses, promotes, aborts, retries: small writes to a rollout's Reload, and requests for another revision.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-approver
  labels:
    {{- $labels | nindent 4 }}
    # A namespace's admin can grant only rights that the admin has.
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [fleetreload.dev]
    resources: [reloadpolicies, reloads]
    verbs: [get, list, watch]
  - apiGroups: [fleetreload.dev]
    resources: [reloads]
    verbs: [create, patch, update, approve, promote]
---
# Who edits a policy can have apps signalled, and Secrets of the namespace sent to the pods that it selects: as who has the role edit can already,
# by exec and by reading Secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-edit
  labels:
    {{- $labels | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [fleetreload.dev]
    resources: [reloadpolicies, reloads]
    verbs: [get, list, watch, create, patch, update, delete, deletecollection]
{{- end }}
