{{- $name := include "fleet-reload.name" . }}
{{- $labels := include "fleet-reload.labels" . }}
{{- $own := .Release.Namespace }}
{{- $namedKeys := include "fleet-reload.copyLabelKeys" . | fromJsonArray }}
{{- /* The labels that decide whether a backup takes an object. lib/sources/backup-labels.ts has the same pattern. */}}
{{- $backupLabel := "(?i)(^|/)(no-?)?backups?$|(exclu|skip|ignore|disable|not-).*backup|(backup|velero|kasten|k10|trilio|stash[.]|k8up|cloudcasa|stork).*(exclu|skip|ignore|disable)" }}
{{- define "fleet-reload.ofTheOperator" }}
  # A rule that cannot be evaluated rejects the write. This condition skips the rules for all other users, even while an API server is starting.
  failurePolicy: Fail
  matchConditions:
    - name: the-operator
      expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:{{ include "fleet-reload.account" . }}'
{{- end }}
{{- define "fleet-reload.bound" }}
{{- $root := index . 0 }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ include "fleet-reload.name" $root }}-account-{{ index . 1 }}
  labels: {{- include "fleet-reload.labels" $root | nindent 4 }}
spec:
  policyName: {{ include "fleet-reload.name" $root }}-account-{{ index . 1 }}
  validationActions: [Deny]
{{- end }}
# Restricts what the operator's account can write, because RBAC cannot express "only objects that it created". These rules also apply in the
# operator's own namespace, and to anyone who steals its token.
#
# ConfigMaps and Secrets: the operator can only write its CA, its keys and objects with its label. kept.yaml stops others from setting that label.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-account-objects
  labels: {{- $labels | nindent 4 }}
spec:
  {{- include "fleet-reload.ofTheOperator" . }}
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [configmaps, secrets]
  variables:
    - name: mark
      expression: "object == null ? '' : object.metadata.?labels[?'fleetreload.dev/copy'].orValue('')"
    - name: markBefore
      expression: "oldObject == null ? '' : oldObject.metadata.?labels[?'fleetreload.dev/copy'].orValue('')"
    # Each namespace has a ConfigMap with the CA that pods trust. The CA key, digest key, webhook keys and metrics token are Secrets in the operator's namespace.
    - name: isCa
      expression: request.resource.resource == 'configmaps' && request.name == 'fleetreload-ca'
    - name: isKey
      expression: >-
        request.resource.resource == 'secrets' && request.namespace == '{{ $own }}' && request.operation != 'DELETE'
        && request.name in ['fleet-reload-ca', 'fleet-reload-digest-key', '{{ $name }}-webhook-keys', '{{ $name }}-metrics-token']
        && (oldObject == null || oldObject.metadata.?labels[?'app.kubernetes.io/managed-by'].orValue('') == 'fleet-reload')
    # A copy follows the backup labels of its source, and has them as annotations, too. Such an update changes nothing else.
    - name: isRelabelling
      expression: >-
        request.operation == 'UPDATE' && variables.markBefore != ''
        && [dyn(object), dyn(oldObject)].all(it, it.all(field, field == 'metadata' || dyn(object)[?field] == dyn(oldObject)[?field]))
        && object.metadata.?finalizers == oldObject.metadata.?finalizers
        && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences
        && [object, oldObject].all(it, it.metadata.?labels.orValue({}).all(key,
        object.metadata.?labels[?key] == oldObject.metadata.?labels[?key] || key.matches('{{ $backupLabel }}')))
        && [object, oldObject].all(it, it.metadata.?annotations.orValue({}).all(key,
        object.metadata.?annotations[?key] == oldObject.metadata.?annotations[?key] || key.matches('{{ $backupLabel }}')))
  validations:
    - expression: >-
        variables.isCa || variables.isKey || request.operation != 'CREATE'
        || (variables.mark == 'revision' && request.name.matches('-[0-9a-f]{16}$'))
        || (variables.mark == 'stable' && request.name.endsWith('-stable'))
        || (variables.mark == 'check' && request.name.matches('-preflight-[0-9a-f]{8}-[0-9]+$'))
      message: the operator can only create objects that have the fleetreload.dev/copy label and a matching name
    - expression: >-
        variables.isCa || variables.isKey || request.operation != 'UPDATE' || (variables.markBefore == 'stable' && variables.mark == 'stable')
        || variables.isRelabelling
      message: the operator can only update objects that have the label fleetreload.dev/copy=stable, and the backup labels of its other copies
    - expression: variables.isCa || request.operation != 'DELETE' || variables.markBefore != ''
      message: the operator can only delete objects that have the fleetreload.dev/copy label
    # Kubernetes populates a service-account-token Secret with a token for whichever account the Secret names.
    - expression: >-
        request.operation != 'CREATE' || request.resource.resource != 'secrets'
        || dyn(object).type == (request.name == 'fleet-reload-ca' ? 'kubernetes.io/tls' : 'Opaque')
      message: the operator cannot create Secrets of this type
    # Other tools load or copy Secrets based on labels and annotations. A denylist could never be complete, so these rules use an allowlist.
    - expression: >-
        request.operation == 'DELETE' || request.resource.resource != 'secrets' || variables.isRelabelling || object.metadata.?labels.orValue({}).all(key,
        key in {{ concat (list "fleetreload.dev/copy" "fleetreload.dev/policy") $namedKeys | toJson }} || key.matches('{{ $backupLabel }}')
        || (key == 'app.kubernetes.io/managed-by' && object.metadata.labels[key] == 'fleet-reload')
        || (variables.isKey && oldObject != null && oldObject.metadata.?labels[?key] == object.metadata.?labels[?key]))
      message: the operator can only give a Secret its own labels and those listed in the copyLabels Helm value, apart from backup labels
    - expression: >-
        request.operation == 'DELETE' || request.resource.resource != 'secrets' || variables.isRelabelling || object.metadata.?annotations.orValue({}).all(key,
        key.startsWith('fleetreload.dev/') || key.matches('{{ $backupLabel }}'){{ with $namedKeys }} || key in {{ toJson . }}{{ end }}
        || (variables.isKey && oldObject != null && oldObject.metadata.?annotations[?key] == object.metadata.?annotations[?key]))
      message: the operator can only give a Secret its own annotations and those listed in the copyLabels Helm value
{{- include "fleet-reload.bound" (list . "objects") }}
---
# In a namespace that has not opted in, the operator can only remove what it added earlier. It cannot label a Namespace, and it cannot mark a pod here:
# the webhook is not called, and it may not change a pod without a mark.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-account-opt-in
  labels: {{- $labels | nindent 4 }}
spec:
  {{- include "fleet-reload.ofTheOperator" . }}
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [configmaps, secrets] }
      - { apiGroups: [""], apiVersions: [v1], operations: [UPDATE, DELETE], resources: [pods] }
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods/eviction] }
      - { apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [replicasets] }
      - { apiGroups: [batch], apiVersions: [v1], operations: [CREATE], resources: [jobs] }
  variables:
    - name: hasOptedIn
      expression: >-
        namespaceObject.metadata.?labels[?'fleetreload.dev/protect'].orValue('') in ['true', 'manual']
        {{- with .Values.excludedNamespaces }} && !(request.namespace in {{ toJson . }}){{ end }}
    - name: kind
      expression: request.kind.kind
    - name: before
      expression: dyn(oldObject)
  validations:
    - expression: >-
        variables.hasOptedIn || variables.kind != 'Secret'
        || (request.namespace == '{{ $own }}' && request.name in ['fleet-reload-ca', 'fleet-reload-digest-key', '{{ $name }}-webhook-keys', '{{ $name }}-metrics-token'])
      message: the namespace has not opted in with the fleetreload.dev/protect label, so the operator cannot write Secrets in it
    # Any remaining sidecars still need CA updates.
    - expression: variables.hasOptedIn || variables.kind != 'ConfigMap' || (request.operation == 'UPDATE' && request.name == 'fleetreload-ca')
      message: the namespace has not opted in with the fleetreload.dev/protect label, so the operator cannot write ConfigMaps in it
    # The system-pods rule covers the operator's own namespace.
    - expression: >-
        variables.hasOptedIn || variables.kind != 'Pod' || request.namespace == '{{ $own }}'
        || oldObject.metadata.?annotations[?'fleetreload.dev/slot'].hasValue()
        || oldObject.metadata.?annotations[?'fleetreload.dev/refused-generation'].hasValue()
        || oldObject.metadata.?labels[?'pod-template-hash'].orValue('').startsWith('detached-')
        || (variables.before.spec.containers + variables.before.spec.?initContainers.orValue([])).exists(container,
        container.name == 'fleet-reload' || container.name.startsWith('fleet-reload-for-'))
      message: the namespace has not opted in with the fleetreload.dev/protect label, so the operator can only replace pods that are pinned, are detached or have its sidecar
    # This rule cannot see the pod behind an eviction, so the operator checks disruption budgets with a dry run and then deletes the pod.
    - expression: variables.hasOptedIn || variables.kind != 'Eviction' || request.dryRun
      message: the namespace has not opted in with the fleetreload.dev/protect label, so the operator cannot evict pods in it
    - expression: >-
        variables.hasOptedIn || variables.kind != 'ReplicaSet' || (!object.metadata.?labels[?'fleetreload.dev/bound'].hasValue()
        && dyn(object).spec.replicas == variables.before.spec.replicas && object.metadata.?annotations == oldObject.metadata.?annotations)
      message: the namespace has not opted in with the fleetreload.dev/protect label, so the operator can only remove the bound from a ReplicaSet
    - expression: variables.hasOptedIn || variables.kind != 'Job'
      message: "the namespace has not opted in, so the operator cannot run Jobs in it: label it with fleetreload.dev/protect=manual"
{{- include "fleet-reload.bound" (list . "opt-in") }}
---
# Pods: the operator can detach a serving pod and set its own annotations. In its own namespace, it can label the leader.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-account-pods
  labels: {{- $labels | nindent 4 }}
spec:
  {{- include "fleet-reload.ofTheOperator" . }}
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [pods]
  variables:
    - name: labels
      expression: object.metadata.?labels.orValue({})
    - name: labelsBefore
      expression: oldObject.metadata.?labels.orValue({})
    - name: annotations
      expression: object.metadata.?annotations.orValue({})
    - name: annotationsBefore
      expression: oldObject.metadata.?annotations.orValue({})
    - name: owners
      expression: object.metadata.?ownerReferences.orValue([])
    - name: ownersBefore
      expression: oldObject.metadata.?ownerReferences.orValue([])
    # The ReplicaSet selects pods by this label. Adding the `detached-` prefix detaches the pod, and the ReplicaSet creates a replacement.
    - name: hash
      expression: variables.labels[?'pod-template-hash'].orValue('')
    - name: hashBefore
      expression: variables.labelsBefore[?'pod-template-hash'].orValue('')
  validations:
    - expression: >-
        variables.hash == variables.hashBefore
        || (variables.hashBefore != '' && variables.hash == 'detached-' + variables.hashBefore)
        || (variables.hash != '' && variables.hashBefore == 'detached-' + variables.hash)
      message: the operator can only add or remove the detached- prefix of the pod-template-hash label
    - expression: >-
        [variables.labels, variables.labelsBefore].all(some, some.all(key, key == 'pod-template-hash'
        || (key == 'fleetreload.dev/leader' && request.namespace == '{{ $own }}')
        || variables.labels[?key] == variables.labelsBefore[?key]))
      message: the operator cannot change pod labels other than pod-template-hash
    - expression: >-
        [variables.annotations, variables.annotationsBefore].all(some, some.all(key, key in ['cluster-autoscaler.kubernetes.io/safe-to-evict', 'fleetreload.dev/refused-generation', 'fleetreload.dev/woken-at']
        || variables.annotations[?key] == variables.annotationsBefore[?key]))
      message: the operator cannot change pod annotations other than cluster-autoscaler.kubernetes.io/safe-to-evict, fleetreload.dev/refused-generation and fleetreload.dev/woken-at
    # The next rule trusts this field. A pod that was restored from a backup lacks it.
    - expression: "!has(oldObject.metadata.generateName) || object.metadata.?generateName == oldObject.metadata.?generateName"
      message: the operator cannot change a pod's generateName
    - expression: >-
        variables.owners.all(owner, owner in variables.ownersBefore || (owner.apiVersion == 'apps/v1' && owner.kind == 'Deployment'
        && owner.?controller.orValue(false) && !owner.?blockOwnerDeletion.orValue(false)
        && object.metadata.?generateName.orValue('') == owner.name + '-' + variables.hash.replace('detached-', '') + '-'))
      message: the operator can only add a pod's own Deployment as its owner
    - expression: variables.owners == variables.ownersBefore || variables.hash.startsWith('detached-') || variables.hashBefore.startsWith('detached-')
      message: the operator can only change the owners of a detached pod
    - expression: >-
        variables.ownersBefore.all(owner, owner in variables.owners || !owner.?controller.orValue(false)
        || (owner.apiVersion == 'apps/v1' && owner.kind in ['ReplicaSet', 'Deployment']))
      message: the operator can only remove a pod's controller reference if it is a ReplicaSet or Deployment
    - expression: object.metadata.?finalizers == oldObject.metadata.?finalizers
      message: the operator cannot change a pod's finalizers
    # The API server already rejects changes to all other pod spec fields.
    - expression: >-
        object.spec.containers == oldObject.spec.containers && object.spec.?initContainers == oldObject.spec.?initContainers
        && object.spec.?tolerations == oldObject.spec.?tolerations && object.spec.?nodeSelector == oldObject.spec.?nodeSelector
        && object.spec.?affinity == oldObject.spec.?affinity && object.spec.?schedulingGates == oldObject.spec.?schedulingGates
        && object.spec.?terminationGracePeriodSeconds == oldObject.spec.?terminationGracePeriodSeconds
        && object.spec.?activeDeadlineSeconds == oldObject.spec.?activeDeadlineSeconds
      message: the operator cannot change a pod's spec
{{- include "fleet-reload.bound" (list . "pods") }}
---
# Pods: the webhook can only delete one that the operator has detached.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-account-detached-pods
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConditions:
    - name: the-webhook
      expression: request.userInfo.username == 'system:serviceaccount:{{ $own }}:{{ $name }}-webhook'
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods] }
  validations:
    - expression: oldObject.metadata.?labels[?'pod-template-hash'].orValue('').startsWith('detached-')
      message: the webhook can only delete a detached pod
{{- include "fleet-reload.bound" (list . "detached-pods") }}
---
# ReplicaSets of Deployments: the operator sets its label, the size, and the two annotations that go with the size. The webhook only removes the label.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-account-replicasets
  labels: {{- $labels | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConditions:
    - name: the-operator-or-the-webhook
      expression: >-
        request.userInfo.username in
        ['system:serviceaccount:{{ $own }}:{{ include "fleet-reload.account" . }}', 'system:serviceaccount:{{ $own }}:{{ $name }}-webhook']
  matchConstraints:
    resourceRules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [replicasets] }
  variables:
    - name: labels
      expression: "[object, oldObject].map(it, it.metadata.?labels.orValue({}))"
    - name: annotations
      expression: "[object, oldObject].map(it, it.metadata.?annotations.orValue({}))"
  validations:
    - expression: >-
        variables.labels.all(some, some.all(key, key == 'fleetreload.dev/bound' || variables.labels[0][?key] == variables.labels[1][?key]))
        && variables.annotations.all(some, some.all(key, key in ['deployment.kubernetes.io/desired-replicas', 'deployment.kubernetes.io/max-replicas']
        || variables.annotations[0][?key] == variables.annotations[1][?key]))
        && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences && object.metadata.?finalizers == oldObject.metadata.?finalizers
        && object.spec.template == oldObject.spec.template && object.spec.?minReadySeconds == oldObject.spec.?minReadySeconds
      message: the operator can only change a ReplicaSet's replica count, its fleetreload.dev/bound label, and its desired-replicas and max-replicas annotations
    - expression: >-
        (!('fleetreload.dev/bound' in variables.labels[0]) && variables.annotations[0] == variables.annotations[1] && object.spec.replicas == oldObject.spec.replicas)
        || (request.userInfo.username != 'system:serviceaccount:{{ $own }}:{{ $name }}-webhook' && !(request.namespace in ['kube-system', '{{ $own }}'])
        && object.metadata.?ownerReferences.orValue([]).exists(owner, owner.kind == 'Deployment'))
      message: only the operator can scale or bound a ReplicaSet, which must belong to a Deployment outside kube-system and the operator's namespace
{{- include "fleet-reload.bound" (list . "replicasets") }}
---
# The webhook is never called for pods in these two namespaces, so the operator has no reason to replace one.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-account-system-pods
  labels: {{- $labels | nindent 4 }}
spec:
  {{- include "fleet-reload.ofTheOperator" . }}
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - { key: kubernetes.io/metadata.name, operator: In, values: [kube-system, {{ $own | quote }}] }
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [UPDATE, DELETE], resources: [pods] }
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods/eviction] }
  validations:
    - expression: >-
        request.operation == 'UPDATE'
        && !object.metadata.?labels[?'pod-template-hash'].orValue('').startsWith('detached-')
      message: the operator cannot replace pods in kube-system or in its own namespace
{{- include "fleet-reload.bound" (list . "system-pods") }}
---
# Reloads and ReloadRequests: the operator can only delete those that are finished.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-account-reloads
  labels: {{- $labels | nindent 4 }}
spec:
  {{- include "fleet-reload.ofTheOperator" . }}
  matchConstraints:
    resourceRules:
      - apiGroups: [fleetreload.dev]
        apiVersions: ["*"]
        operations: [DELETE]
        resources: [reloads, reloadrequests]
  validations:
    - expression: request.kind.kind != 'Reload' || dyn(oldObject).?status.?outcome.hasValue()
      message: the operator can only delete Reloads that have finished
    - expression: request.kind.kind != 'ReloadRequest' || oldObject.?status.?conditions.hasValue()
      message: the operator can only delete ReloadRequests that have been answered
{{- include "fleet-reload.bound" (list . "reloads") }}
---
# Policies: the operator writes only those that it generates for a protected namespace. These cannot run Jobs, mount credentials or send requests outside a pod.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-account-policies
  labels: {{- $labels | nindent 4 }}
spec:
  {{- include "fleet-reload.ofTheOperator" . }}
  matchConstraints:
    resourceRules:
      - apiGroups: [fleetreload.dev]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [reloadpolicies]
  variables:
    - name: policy
      expression: "oldObject == null ? object : oldObject"
    - name: gates
      expression: "has(object.spec.gates) ? dyn(object.spec.gates) : dyn({})"
    - name: oldGates
      expression: "oldObject != null && has(oldObject.spec.gates) ? dyn(oldObject.spec.gates) : dyn({})"
  validations:
    - expression: variables.policy.metadata.?labels[?'fleetreload.dev/generated'].orValue('') == variables.policy.metadata.name
      message: the operator can only write policies that have the fleetreload.dev/generated label
    - expression: >-
        request.operation != 'CREATE' || (namespaceObject.metadata.?labels[?'fleetreload.dev/protect'].orValue('') == 'true'
        && has(object.spec.targets.workload) && !has(object.spec.preflight))
      message: the operator can only generate policies in protected namespaces; they must target a workload and cannot set preflight
    - expression: >-
        request.operation != 'UPDATE' || [dyn(object.spec), dyn(oldObject.spec)].all(spec, spec.all(key,
        key in ['className', 'mode', 'sources', 'handle', 'gates']
        || (key in dyn(object.spec) && key in dyn(oldObject.spec) && dyn(object.spec)[key] == dyn(oldObject.spec)[key])))
      message: the operator can only change the className, mode and deliveries of a generated policy
    - expression: >-
        request.operation == 'DELETE' || [variables.gates, variables.oldGates].all(gates, gates.all(key, key == 'refusal'
        || (key in variables.gates && key in variables.oldGates && variables.gates[key] == variables.oldGates[key])))
      message: the operator cannot change gates other than refusal
    - expression: >-
        request.operation == 'DELETE' || !has(object.spec.handle)
        || (oldObject != null && has(oldObject.spec.handle) && object.spec.handle == oldObject.spec.handle)
        || (!has(object.spec.handle.model) && !has(object.spec.handle.exec) && !object.spec.handle.?verify.?http.hasValue()
        && (!has(object.spec.handle.http) || dyn(object.spec.handle.http).all(key, key in ['port', 'path', 'method', 'scheme'])))
      message: the operator cannot set a handle that uses credentials, a request body, a command or a model
{{- include "fleet-reload.bound" (list . "policies") }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-account-lease
  labels: {{- $labels | nindent 4 }}
spec:
  {{- include "fleet-reload.ofTheOperator" . }}
  matchConstraints:
    resourceRules:
      - apiGroups: [coordination.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE]
        resources: [leases]
  validations:
    - expression: request.name == '{{ $name }}' || (request.dryRun && request.name == 'webhook-probe')
      message: the operator can only create the Lease {{ $name }}
{{- include "fleet-reload.bound" (list . "lease") }}
---
# Write access to the rest of the configuration would let an attacker intercept and modify every object in the cluster.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-account-webhook
  labels: {{- $labels | nindent 4 }}
spec:
  {{- include "fleet-reload.ofTheOperator" . }}
  matchConstraints:
    resourceRules:
      - apiGroups: [admissionregistration.k8s.io]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [mutatingwebhookconfigurations]
  validations:
    - expression: >-
        object.webhooks.size() == oldObject.webhooks.size() && object.webhooks.all(its, oldObject.webhooks.exists(was, its.name == was.name
        && its.clientConfig.?url == was.clientConfig.?url
        && (!has(was.clientConfig.service) || dyn(was.clientConfig.service).all(key, dyn(its.clientConfig.service)[?key] == dyn(was.clientConfig.service)[?key]))
        {{- if .Values.webhook.certManager.enabled }}
        && its.clientConfig.?caBundle == was.clientConfig.?caBundle
        {{- end }}
        && its.?rules == was.?rules && its.?namespaceSelector == was.?namespaceSelector && its.?objectSelector == was.?objectSelector
        && its.?matchConditions == was.?matchConditions && its.?matchPolicy == was.?matchPolicy && its.?failurePolicy == was.?failurePolicy
        && its.?reinvocationPolicy == was.?reinvocationPolicy && its.?timeoutSeconds == was.?timeoutSeconds && its.sideEffects == was.sideEffects))
      message: the operator can only change the CA bundle of the webhook configuration, and add missing paths
    # The garbage collector deletes an object whose owner does not exist.
    - expression: >-
        object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences && object.metadata.?finalizers == oldObject.metadata.?finalizers
        && object.metadata.?labels == oldObject.metadata.?labels && object.metadata.?annotations == oldObject.metadata.?annotations
      message: the operator cannot change the metadata of the webhook configuration
{{- include "fleet-reload.bound" (list . "webhook") }}
{{- if .Values.jobGate }}
---
# Jobs: the pod spec comes from the policy author (gates.job) or from the app's template (preflight.command).
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-account-jobs
  labels: {{- $labels | nindent 4 }}
spec:
  {{- include "fleet-reload.ofTheOperator" . }}
  matchConstraints:
    resourceRules:
      - apiGroups: [batch]
        apiVersions: [v1]
        operations: [CREATE, DELETE]
        resources: [jobs]
  variables:
    - name: job
      expression: "object == null ? oldObject : object"
    - name: pod
      expression: variables.job.spec.template.spec
    - name: containers
      expression: variables.pod.containers + variables.pod.?initContainers.orValue([])
    - name: volumes
      expression: variables.pod.?volumes.orValue([])
  validations:
    - expression: >-
        variables.job.metadata.?labels[?'app.kubernetes.io/managed-by'].orValue('') == 'fleet-reload'
        && variables.job.metadata.?ownerReferences.orValue([]).exists(owner, owner.kind == 'ReloadPolicy')
      message: the operator can only create and delete Jobs that belong to a policy
    - expression: >-
        request.operation == 'DELETE' || (!variables.pod.?hostNetwork.orValue(false) && !variables.pod.?hostPID.orValue(false)
        && !variables.pod.?hostIPC.orValue(false) && !variables.volumes.exists(volume, has(volume.hostPath))
        && !variables.containers.exists(container, container.?securityContext.?privileged.orValue(false)))
      message: "a policy's Job must not have access to its node: remove hostNetwork, hostPID, hostIPC, hostPath and privileged from its pod"
    - expression: >-
        request.operation == 'DELETE' || variables.containers.all(container, container.?securityContext.?capabilities.?add.orValue([]).all(name, name in
        ['AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE', 'SETFCAP', 'SETGID', 'SETPCAP', 'SETUID', 'SYS_CHROOT',
        'IPC_LOCK', 'NET_ADMIN', 'NET_RAW', 'SYS_NICE', 'SYS_RESOURCE']))
      message: "a policy's Job must not have access to its node: remove capabilities such as SYS_ADMIN from its pod"
    # Accounts in these namespaces can modify the whole cluster, and a pod with the right labels could intercept webhook or DNS traffic.
    - expression: request.operation == 'DELETE' || !(request.namespace in ['kube-system', '{{ $own }}'])
      message: "the operator cannot run Jobs in kube-system or in its own namespace: use another kind of gate or preflight"
{{- include "fleet-reload.bound" (list . "jobs") }}
{{- end }}
