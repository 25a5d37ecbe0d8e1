{{- $name := include "fleet-reload.name" . }}
{{- $labels := include "fleet-reload.labels" . }}
# Users can only act under their own name: spec.by, and the by field of each action, must match the requesting user.
# Modified actions are checked again, so nobody can change an action while keeping another user's name on it.
# If by is omitted, the field manager is recorded instead.
# Only the operator can create rollout records, because a forged record could reintroduce a quarantined revision under another name.
# When restoring a backup, exclude Reloads that have spec.rollout. Policies work without them.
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
        operations: [CREATE, UPDATE]
        resources: [reloads]
    {{- with .Values.namespaces }}
    # Records in other namespaces may belong to another release's operator.
    namespaceSelector:
      matchExpressions:
        - { key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }} }
    {{- end }}
  matchConditions:
    # If a Reload is deleted during its rollout, the operator re-creates it with its actions.
    - name: not-the-operator
      expression: request.userInfo.username != 'system:serviceaccount:{{ .Release.Namespace }}:{{ include "fleet-reload.account" . }}'
  variables:
    - name: user
      expression: request.userInfo.username
  validations:
    # RBAC sees only a patch, so these actions have their own verbs. Promoting also skips required approvals.
    {{- range list "approve" "promote" }}
    - expression: >-
        !has(object.spec.{{ . }}) || (oldObject != null && has(oldObject.spec.{{ . }}) && object.spec.{{ . }} == oldObject.spec.{{ . }})
        || authorizer.group('fleetreload.dev').resource('reloads').namespace(request.namespace).name(request.name).check('{{ . }}').allowed()
      reason: Forbidden
      message: you need the verb {{ . }} on reloads, which the role edit does not include. The ClusterRole {{ $name }}-approver has it
    {{- end }}
    - expression: request.operation != 'CREATE' || !has(object.spec.rollout)
      message: >-
        spec.rollout is the operator's: a Reload that you make is a request and has none. Restore a backup without the records of rollouts
    - expression: >-
        !has(object.spec.by) || object.spec.by == variables.user
        || (oldObject != null && has(oldObject.spec.by) && object.spec.by == oldObject.spec.by)
      messageExpression: "'spec.by must be your own user name, ' + variables.user + ', or be left out (a merge patch keeps the one that is there: use --type json)'"
    - expression: >-
        !has(object.spec.abort) || !has(object.spec.abort.by) || object.spec.abort.by == variables.user
        || (oldObject != null && has(oldObject.spec.abort) && object.spec.abort == oldObject.spec.abort)
      messageExpression: "'spec.abort.by must be your own user name, ' + variables.user + ', or be left out (a merge patch keeps the one that is there: use --type json)'"
    - expression: >-
        !has(object.spec.pause) || !has(object.spec.pause.by) || object.spec.pause.by == variables.user
        || (oldObject != null && has(oldObject.spec.pause) && object.spec.pause == oldObject.spec.pause)
      messageExpression: "'spec.pause.by must be your own user name, ' + variables.user + ', or be left out (a merge patch keeps the one that is there: use --type json)'"
    - expression: >-
        !has(object.spec.promote) || !has(object.spec.promote.by) || object.spec.promote.by == variables.user
        || (oldObject != null && has(oldObject.spec.promote) && object.spec.promote == oldObject.spec.promote)
      messageExpression: "'spec.promote.by must be your own user name, ' + variables.user + ', or be left out (a merge patch keeps the one that is there: use --type json)'"
    - expression: >-
        !has(object.spec.approve) || !has(object.spec.approve.by) || object.spec.approve.by == variables.user
        || (oldObject != null && has(oldObject.spec.approve) && object.spec.approve == oldObject.spec.approve)
      messageExpression: "'spec.approve.by must be your own user name, ' + variables.user + ', or be left out (a merge patch keeps the one that is there: use --type json)'"
    - expression: >-
        !has(object.spec.retry) || !has(object.spec.retry.by) || object.spec.retry.by == variables.user
        || (oldObject != null && has(oldObject.spec.retry) && object.spec.retry == oldObject.spec.retry)
      messageExpression: "'spec.retry.by must be your own user name, ' + variables.user + ', or be left out (a merge patch keeps the one that is there: use --type json)'"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-verbs
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}-verbs
  validationActions: [Deny]
