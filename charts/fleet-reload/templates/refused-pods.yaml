{{- $name := include "fleet-reload.name" . }}
{{- $labels := include "fleet-reload.labels" . }}
{{- range $kind, $controller := dict "DaemonSet" "daemon-set" "StatefulSet" "statefulset" }}
---
# A refused template of a {{ $kind }} stays refused while the webhook is away. Any change of the workload's spec ends that.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-refused-{{ lower $kind }}
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Ignore
  paramKind: { apiVersion: apps/v1, kind: {{ $kind }} }
  matchConstraints:
    namespaceSelector:
      matchExpressions: [{ key: fleetreload.dev/protect, operator: In, values: ["true", manual] }]
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods] }
  matchConditions:
    - name: the-controller
      expression: request.userInfo.username in ['system:kube-controller-manager', 'system:serviceaccount:kube-system:{{ $controller }}-controller']
  validations:
    - expression: >-
        !oldObject.metadata.ownerReferences.exists(owner, owner.uid == params.metadata.uid)
        || oldObject.metadata.?annotations[?'fleetreload.dev/refused-generation'].orValue('') != string(params.metadata.generation)
        || !oldObject.status.conditions.exists(it, it.type == 'Ready' && it.status == 'True')
      message: the new pod template failed its rollout. Undo the release, release a fix, or remove the annotation fleetreload.dev/refused-generation from this pod
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-refused-{{ lower $kind }}
  labels: {{- $labels | nindent 4 }}
spec:
  policyName: {{ $name }}-refused-{{ lower $kind }}
  # Each {{ $kind }} of the pod's namespace.
  paramRef: { selector: {}, parameterNotFoundAction: Allow }
  validationActions: [Deny]
{{- end }}
