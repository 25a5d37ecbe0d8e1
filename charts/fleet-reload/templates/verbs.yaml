{{- $name := include "fleet-reload.name" . }}
{{- $labels := include "fleet-reload.labels" . }}
# Users can only act under their own name: spec.by of a ReloadRequest must match the user who creates it.
# If by is omitted, the field manager is recorded instead.
# Only the operator can create rollout records, because a forged record could reintroduce a quarantined revision under another name.
# When restoring a backup, exclude Reloads and ReloadRequests. Policies work without them.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-verbs
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [fleetreload.dev]
        apiVersions: ["*"]
        # Both kinds have an immutable spec, so updates need no check.
        operations: [CREATE]
        resources: [reloads, reloadrequests]
    {{- with .Values.namespaces }}
    # Records in other namespaces may belong to another release's operator.
    namespaceSelector:
      matchExpressions:
        - { key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }} }
    {{- end }}
  matchConditions:
    - name: not-a-record-of-the-operator
      expression: request.kind.kind != 'Reload' || request.userInfo.username != 'system:serviceaccount:{{ .Release.Namespace }}:{{ include "fleet-reload.account" . }}'
  variables:
    - name: spec
      expression: dyn(object.spec)
  validations:
    - expression: request.kind.kind != 'Reload'
      message: only the operator can create a Reload. To control a rollout, create a ReloadRequest. When restoring a backup, exclude both kinds
    # RBAC sees only a create, so these actions have their own verbs. Promoting also skips required approvals.
    {{- range list "approve" "promote" }}
    - expression: >-
        !has(variables.spec.action) || variables.spec.action != '{{ title . }}'
        || authorizer.group('fleetreload.dev').resource('reloads').namespace(request.namespace)
        .name(object.spec.policy + '-' + string(object.spec.rollout)).check('{{ . }}').allowed()
      reason: Forbidden
      message: you need the verb {{ . }} on reloads, which is granted by the {{ $name }}-approver ClusterRole but not by the edit role
    {{- end }}
    - expression: "!has(object.spec.by) || object.spec.by == request.userInfo.username"
      messageExpression: "'spec.by must be your own username (' + request.userInfo.username + ') or be omitted'"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-verbs
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}-verbs
  validationActions: [Deny]
