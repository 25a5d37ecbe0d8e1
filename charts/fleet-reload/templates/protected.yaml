{{- $name := include "fleet-reload.name" . }}
{{- $labels := include "fleet-reload.labels" . }}
{{- $accounts := include "fleet-reload.boundRoles" . | fromJson }}
{{- if hasKey $accounts (printf "%s-protected" $name) }}
# The chart does not bind this role. The operator binds it to itself in each namespace that has the fleetreload.dev/protect label.
# The role owns those RoleBindings, so Kubernetes deletes them after an uninstall.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}-protected
  labels: {{- $labels | nindent 4 }}
rules:
  {{- include "fleet-reload.protectedRules" . }}
{{- end }}
{{- if $accounts }}
---
# RBAC cannot limit where a role is bound, or to whom. Without this policy, the operator's token could read every Secret.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-account-bindings
  labels: {{- $labels | nindent 4 }}
spec:
  {{- include "fleet-reload.ofTheOperator" . }}
  matchConstraints:
    resourceRules:
      - { apiGroups: [rbac.authorization.k8s.io], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [rolebindings] }
  variables:
    - name: accountByRole
      expression: {{ toJson $accounts | squote }}
  validations:
    {{- include "fleet-reload.onlyWithLabel" . }}
    - expression: >-
        object.roleRef.kind == 'ClusterRole' && object.roleRef.name in variables.accountByRole && object.metadata.name == object.roleRef.name
      message: the operator can only bind {{ keys $accounts | sortAlpha | join " and " }}, in a RoleBinding of the same name
    - expression: >-
        object.?subjects.orValue([]).all(subject, subject.kind == 'ServiceAccount' && dyn(subject)['namespace'] == '{{ .Release.Namespace }}'
        && subject.name == variables.accountByRole[?object.roleRef.name].orValue(''))
      message: the operator can only bind a role to the ServiceAccount that the role is for
    # A RoleBinding with a finalizer would still grant access after its deletion. Other tools copy RoleBindings to other namespaces
    # based on labels and annotations.
    - expression: >-
        !has(object.metadata.finalizers) && object.metadata.?ownerReferences.orValue([]).map(owner, owner.kind + '/' + owner.name) == ['ClusterRole/' + object.roleRef.name]
      message: the operator can only create a RoleBinding that is owned by its ClusterRole and has no finalizers
    - expression: >-
        [object.metadata.?labels.orValue({}), object.metadata.?annotations.orValue({})].all(some, some.all(key,
        key in {{ append (include "fleet-reload.copyLabelKeys" . | fromJsonArray) "app.kubernetes.io/managed-by" | toJson }}))
      message: the operator can only give a RoleBinding the labels and annotations listed in the copyLabels Helm value
{{- include "fleet-reload.bound" (list . "bindings") }}
{{- end }}
