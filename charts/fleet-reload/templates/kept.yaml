{{- $name := include "fleet-reload.name" . }}
{{- $labels := include "fleet-reload.labels" . }}
{{- define "fleet-reload.whereKept" }}
    {{- with .Values.namespaces }}
    # Other namespaces may belong to another release's operator.
    namespaceSelector:
      matchExpressions:
        - { key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }} }
    {{- end }}
{{- end }}
{{- define "fleet-reload.notTrusted" }}
    # Anyone who can write policy status already controls what pods run, and is therefore exempt. This covers the operator of any release,
    # cluster admins (including backup restores) and, for deletions, the controllers that clean up a namespace.
    - name: may-not-write-status
      expression: >-
        !authorizer.group('fleetreload.dev').resource('reloadpolicies').subresource('status').namespace(request.namespace).check('patch').allowed()
        && !(request.operation == 'DELETE'
        && authorizer.group('fleetreload.dev').resource('reloadpolicies').subresource('status').namespace(request.namespace).check('delete').allowed())
{{- end }}
# Protects the operator's revisions, stable copies and CA. Anyone who could modify them could bypass waves, gates and approvals.
# The bindings select these objects, so other writes only incur a label and name check.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-kept
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [configmaps, secrets]
    {{- include "fleet-reload.whereKept" . }}
  matchConditions:
    {{- include "fleet-reload.notTrusted" . }}
  validations:
    - expression: "false"
      reason: Forbidden
      message: >-
        this object is managed by Fleet Reload; edit its source instead. Changing it directly requires permission to patch reloadpolicies/status
---
# Matches the label before or after the write, so that nobody can remove it or add it to another object.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-kept
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}-kept
  validationActions: [Deny]
  matchResources:
    objectSelector:
      matchExpressions:
        - { key: fleetreload.dev/copy, operator: Exists }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-kept-ca
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}-kept
  validationActions: [Deny]
  matchResources:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [configmaps]
        resourceNames: [fleetreload-ca]
---
# Pinned pods refer to this name if an optional source is missing. An object of that name would reach pods without any gate.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-absent
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [configmaps, secrets]
    {{- include "fleet-reload.whereKept" . }}
  matchConditions:
    - name: is-named-so
      expression: object.metadata.name.endsWith('-0000000000000000')
  validations:
    - expression: "false"
      reason: Forbidden
      message: >-
        this name is reserved by Fleet Reload as a placeholder for a missing source; choose a different name
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-absent
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}-absent
  validationActions: [Deny]
