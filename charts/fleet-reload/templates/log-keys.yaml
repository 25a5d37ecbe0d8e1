{{- if .Values.podLogs }}
{{- $name := printf "%s-log-keys" (include "fleet-reload.name" .) }}
{{- $labels := include "fleet-reload.labels" . }}
# The log of a failed pod is encrypted in its Reload. `kubectl reload get` requests the key with a dry-run update.
# This policy denies the update. Its message contains the key if the user is allowed to read the log of that pod.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [fleetreload.dev], apiVersions: ["*"], operations: [UPDATE], resources: [logkeys] }
  variables:
    - name: mayReadLog
      expression: authorizer.group('').resource('pods').subresource('log').namespace(request.namespace).name(oldObject.spec.pod).check('get').allowed()
  validations:
    # The garbage collector must be able to remove finalizers.
    - expression: request.dryRun || authorizer.requestResource.check('delete').allowed()
      reason: Forbidden
      message: a LogKey cannot be changed
    - expression: "!request.dryRun || variables.mayReadLog"
      reason: Forbidden
      message: you need permission to get pods/log
    - expression: "!(request.dryRun && variables.mayReadLog)"
      reason: Forbidden
      messageExpression: "'the key is ' + oldObject.spec.key"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
