{{- /* Helm reads Post-Delete as post-delete, and Argo CD skips it. Argo CD 3.2 never finishes a deletion if such a hook has a ClusterRole. */}}
{{- define "fleet-reload.afterUninstall" }}
  labels: {{- include "fleet-reload.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: Post-Delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
{{- end }}
{{- if .Values.crds.keep }}
{{- $name := printf "%s-gone" (include "fleet-reload.name" .) }}
# Policies outlive the release, and would say Healthy for ever. This Job marks them, and Helm prints its warning.
# It runs when all else is deleted, so a Job that cannot start keeps nothing installed.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  {{- include "fleet-reload.afterUninstall" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  {{- include "fleet-reload.afterUninstall" . }}
rules:
  - { apiGroups: [fleetreload.dev], resources: [reloadpolicies], verbs: [list] }
  - { apiGroups: [fleetreload.dev], resources: [reloadpolicies/status], verbs: [patch] }
{{- range .Values.namespaces | default (list "") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ if . }}RoleBinding{{ else }}ClusterRoleBinding{{ end }}
metadata:
  name: {{ $name }}
  {{- with . }}
  namespace: {{ quote . }}
  {{- end }}
  {{- include "fleet-reload.afterUninstall" $ }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}, namespace: {{ $.Release.Namespace }} }
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  {{- include "fleet-reload.afterUninstall" . }}
    helm.sh/hook-weight: "1"
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  template:
    spec:
      serviceAccountName: {{ $name }}
      restartPolicy: Never
      {{- include "fleet-reload.scheduling" . }}
      containers:
        - name: mark
          image: {{ include "fleet-reload.image" (list .Values.image .Chart) }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [/usr/bin/node, --input-type=module, --eval, {{ .Files.Get "rollout/uninstalled.mjs" | replace "$" "$$" | toJson }}]
          env:
            - { name: NAMESPACES, value: {{ join "," .Values.namespaces | quote }} }
            - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
          resources:
            requests: { cpu: 5m, memory: 64Mi }
            limits: { memory: 256Mi }
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
{{- end }}
