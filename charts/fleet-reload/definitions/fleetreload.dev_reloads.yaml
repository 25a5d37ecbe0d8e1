# Made by hack/generate/crds.ts from the zod types in crds/: change those.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: reloads.fleetreload.dev
spec:
  group: fleetreload.dev
  scope: Namespaced
  names:
    kind: Reload
    listKind: ReloadList
    plural: reloads
    singular: reload
    shortNames:
      - rl
    categories:
      - fleetreload
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Policy
          type: string
          jsonPath: .spec.policy
        - name: Revision
          type: string
          jsonPath: .spec.revision
        - name: Outcome
          type: string
          jsonPath: .status.outcome
        - name: Reason
          type: string
          jsonPath: .spec.reason
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      selectableFields:
        - jsonPath: .spec.policy
        - jsonPath: .status.outcome
      schema:
        openAPIV3Schema:
          description: A Reload records one rollout of a policy and accepts actions for that rollout. The operator creates it with the name <policy>-<n>. You can also create a Reload, using generateName, to request that a revision be rolled out or retried.
          type: object
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
              properties:
                name:
                  type: string
                  maxLength: 253
            spec:
              description: What was rolled out, and why. Only the actions can be changed.
              type: object
              required:
                - policy
                - revision
                - reason
              properties:
                policy:
                  description: The name of the policy, in the same namespace.
                  type: string
                  minLength: 1
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                      message: "policy must be an object's name: lower case letters, digits, - and ."
                revision:
                  description: The revision that was rolled out or, in a request, the revision to roll out.
                  type: string
                  maxLength: 16
                  x-kubernetes-validations:
                    - rule: self.matches("^[0-9a-f]{16}$")
                      message: "revision must be a revision's name: 16 hex digits"
                rollout:
                  description: The number of the rollout that this Reload records, as in <policy>-<rollout>. Set by the operator. Must be omitted in a request.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 999999999
                from:
                  description: The revision that was stable when the rollout started, if there was one.
                  type: string
                  maxLength: 16
                  x-kubernetes-validations:
                    - rule: self.matches("^[0-9a-f]{16}$")
                      message: "from must be a revision's name: 16 hex digits"
                fromSources:
                  description: The sources of the previous stable revision, which are needed to restore it.
                  type: array
                  maxItems: 64
                  items:
                    type: object
                    required:
                      - kind
                      - name
                    properties:
                      kind:
                        description: The kind of the source.
                        type: string
                        enum:
                          - ConfigMap
                          - Secret
                      name:
                        description: The name of the source.
                        type: string
                        maxLength: 253
                      digest:
                        description: The digest of the content, which is stored in the object <source>-<digest>. For a Secret, this is a keyed hash. Absent if an optional source did not exist.
                        type: string
                        maxLength: 16
                        x-kubernetes-validations:
                          - rule: self.matches("^[0-9a-f]{16}$")
                            message: digest must be 16 hex digits
                  x-kubernetes-list-type: atomic
                sources:
                  description: The sources of the revision. Must be omitted in a request.
                  type: array
                  maxItems: 64
                  items:
                    type: object
                    required:
                      - kind
                      - name
                    properties:
                      kind:
                        description: The kind of the source.
                        type: string
                        enum:
                          - ConfigMap
                          - Secret
                      name:
                        description: The name of the source.
                        type: string
                        maxLength: 253
                      digest:
                        description: The digest of the content, which is stored in the object <source>-<digest>. For a Secret, this is a keyed hash. Absent if an optional source did not exist.
                        type: string
                        maxLength: 16
                        x-kubernetes-validations:
                          - rule: self.matches("^[0-9a-f]{16}$")
                            message: digest must be 16 hex digits
                  x-kubernetes-list-type: atomic
                change:
                  description: The value of the policy's spec.change when the rollout started.
                  type: string
                  minLength: 1
                  maxLength: 128
                changedBy:
                  description: The field manager that edited the source, such as kubectl-client-side-apply.
                  type: string
                  maxLength: 253
                reason:
                  description: Why the rollout was started, such as "the sources changed".
                  type: string
                  maxLength: 512
                by:
                  description: Your username. Any other name is rejected. If omitted, the field manager of the request is recorded.
                  type: string
                  minLength: 1
                  maxLength: 253
                abort:
                  description: Aborts the rollout. Updated pods return to the stable revision, and the edit is quarantined.
                  type: object
                  properties:
                    by:
                      description: Your username. Any other name is rejected. If omitted, the field manager of the request is recorded.
                      type: string
                      minLength: 1
                      maxLength: 253
                    reason:
                      description: A free-form explanation of the action.
                      type: string
                      maxLength: 180
                pause:
                  description: Pauses the rollout, so that no new waves start and no more pods receive the edit. Remove this field to resume.
                  type: object
                  properties:
                    by:
                      description: Your username. Any other name is rejected. If omitted, the field manager of the request is recorded.
                      type: string
                      minLength: 1
                      maxLength: 253
                    reason:
                      description: A free-form explanation of the action.
                      type: string
                      maxLength: 180
                promote:
                  description: Starts waves without waiting for bakes, gates or approvals.
                  type: object
                  properties:
                    wave:
                      description: The last wave to promote, starting from 1. Defaults to all waves.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 16
                    by:
                      description: Your username. Any other name is rejected. If omitted, the field manager of the request is recorded.
                      type: string
                      minLength: 1
                      maxLength: 253
                    reason:
                      description: A free-form explanation of the action.
                      type: string
                      maxLength: 180
                approve:
                  description: Approves a wave that requires approval.
                  type: object
                  required:
                    - wave
                  properties:
                    wave:
                      description: The wave to approve, starting from 1.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 16
                    by:
                      description: Your username. Any other name is rejected. If omitted, the field manager of the request is recorded.
                      type: string
                      minLength: 1
                      maxLength: 253
                    reason:
                      description: A free-form explanation of the action.
                      type: string
                      maxLength: 180
                retry:
                  description: Lifts the quarantine of the revision that failed in this rollout. If the sources still have that content, it is rolled out again.
                  type: object
                  required:
                    - reason
                  properties:
                    by:
                      description: Your username. Any other name is rejected. If omitted, the field manager of the request is recorded.
                      type: string
                      minLength: 1
                      maxLength: 253
                    reason:
                      description: A free-form explanation of why the edit should now succeed.
                      type: string
                      minLength: 1
                      maxLength: 180
                because:
                  description: Removed. Use reason instead.
                  type: string
                  x-kubernetes-validations:
                    - rule: "false"
                      message: because was removed; use reason instead
              x-kubernetes-validations:
                - rule: "(has(self.policy) ? has(oldSelf.policy) && self.policy == oldSelf.policy : !has(oldSelf.policy))"
                  message: "spec.policy is a record and does not change: make a new Reload"
                - rule: "(has(self.revision) ? has(oldSelf.revision) && self.revision == oldSelf.revision : !has(oldSelf.revision))"
                  message: "spec.revision is a record and does not change: make a new Reload"
                - rule: "(has(self.rollout) ? has(oldSelf.rollout) && self.rollout == oldSelf.rollout : !has(oldSelf.rollout))"
                  message: "spec.rollout is a record and does not change: make a new Reload"
                - rule: "(has(self.from) ? has(oldSelf.from) && self.from == oldSelf.from : !has(oldSelf.from))"
                  message: "spec.from is a record and does not change: make a new Reload"
                - rule: "(has(self.fromSources) ? has(oldSelf.fromSources) && self.fromSources == oldSelf.fromSources : !has(oldSelf.fromSources))"
                  message: "spec.fromSources is a record and does not change: make a new Reload"
                - rule: "(has(self.sources) ? has(oldSelf.sources) && self.sources == oldSelf.sources : !has(oldSelf.sources))"
                  message: "spec.sources is a record and does not change: make a new Reload"
                - rule: "(has(self.change) ? has(oldSelf.change) && self.change == oldSelf.change : !has(oldSelf.change))"
                  message: "spec.change is a record and does not change: make a new Reload"
                - rule: "(has(self.changedBy) ? has(oldSelf.changedBy) && self.changedBy == oldSelf.changedBy : !has(oldSelf.changedBy))"
                  message: "spec.changedBy is a record and does not change: make a new Reload"
                - rule: "(has(self.reason) ? has(oldSelf.reason) && self.reason == oldSelf.reason : !has(oldSelf.reason))"
                  message: "spec.reason is a record and does not change: make a new Reload"
                - rule: "(has(self.by) ? has(oldSelf.by) && self.by == oldSelf.by : !has(oldSelf.by))"
                  message: "spec.by is a record and does not change: make a new Reload"
                - rule: has(self.rollout) || (!has(self.abort) && !has(self.pause) && !has(self.promote) && !has(self.approve) && !has(self.retry))
                  message: abort, pause, promote, approve and retry are said to the Reload of a rollout, <policy>-<n>, and not to a request
            status:
              description: The progress and result of the rollout.
              type: object
              properties:
                outcome:
                  description: How the rollout ended. Absent while it is in progress or rolling back.
                  type: string
                  enum:
                    - Succeeded
                    - RolledBack
                    - RollbackFailed
                    - Superseded
                    - Aborted
                message:
                  description: An explanation of the outcome, or of what the rollout is waiting for.
                  type: string
                  maxLength: 512
                change:
                  description: The value of the policy's spec.change, if it was set after the rollout started. Takes precedence over spec.change.
                  type: string
                  minLength: 1
                  maxLength: 128
                awaitsApproval:
                  description: The wave that is waiting for approval. Zero or absent if there is none.
                  type: integer
                  format: int64
                  minimum: 0
                startTime:
                  description: When the rollout started.
                  type: string
                  format: date-time
                completionTime:
                  description: When the rollout finished.
                  type: string
                  format: date-time
                waves:
                  description: The waves that the rollout started, in order.
                  type: array
                  maxItems: 16
                  items:
                    type: object
                    required:
                      - upTo
                      - pods
                      - openTime
                    properties:
                      upTo:
                        description: The size of the wave as specified in the policy at the time, such as 1 or 10%.
                        type: string
                        maxLength: 6
                      pods:
                        description: The number of pods that the wave reached, including earlier waves.
                        type: integer
                        format: int64
                        minimum: 0
                      openTime:
                        description: When the wave opened.
                        type: string
                        format: date-time
                      passTime:
                        description: When its bake ended without a failure.
                        type: string
                        format: date-time
                      gates:
                        description: What the gates measured during the bake, or why they could not evaluate it.
                        type: string
                        maxLength: 180
                      approvedBy:
                        description: Who approved the wave, truncated to 128 characters. Absent if no approval was required.
                        type: string
                        maxLength: 128
                  x-kubernetes-list-type: atomic
                podCounts:
                  description: Pod counts for the rollout.
                  type: object
                  required:
                    - assigned
                    - applied
                    - refused
                  properties:
                    assigned:
                      description: The number of pods that were assigned the revision.
                      type: integer
                      format: int64
                      minimum: 0
                    applied:
                      description: The number of pods that applied the revision.
                      type: integer
                      format: int64
                      minimum: 0
                    refused:
                      description: The number of pods that refused the revision.
                      type: integer
                      format: int64
                      minimum: 0
                pods:
                  description: The pods that had the revision when its rollout succeeded, failed or was superseded. Absent if the leader changed at that moment.
                  type: object
                  required:
                    - applied
                    - refused
                  properties:
                    applied:
                      description: Pods that ran the revision.
                      type: array
                      maxItems: 100
                      items:
                        type: string
                        maxLength: 253
                      x-kubernetes-list-type: atomic
                    refused:
                      description: Pods that refused it.
                      type: array
                      maxItems: 100
                      items:
                        type: string
                        maxLength: 253
                      x-kubernetes-list-type: atomic
                    others:
                      description: The number of additional pods that are not listed. Absent if the lists are complete.
                      type: integer
                      format: int64
                      minimum: 1
                log:
                  description: The end of the log from a container that failed with the revision. Absent if the operator is not allowed to read its log.
                  type: object
                  required:
                    - pod
                    - container
                    - lines
                  properties:
                    pod:
                      description: The pod's name.
                      type: string
                      maxLength: 253
                    container:
                      description: The container's name.
                      type: string
                      maxLength: 63
                    lines:
                      description: The last log lines and the errors before them, oldest first. Empty if the log is encrypted.
                      type: array
                      maxItems: 20
                      items:
                        type: string
                        maxLength: 512
                      x-kubernetes-list-type: atomic
                    encrypted:
                      description: The log of a pod that has access to a Secret. `kubectl reload get` decrypts it for users who are allowed to read the pod's log.
                      type: object
                      required:
                        - data
                        - keyName
                        - keyVersion
                      properties:
                        data:
                          description: The lines, encrypted with AES-256-GCM.
                          type: string
                          maxLength: 32768
                        keyName:
                          description: The name of the LogKey.
                          type: string
                          maxLength: 253
                        keyVersion:
                          description: The resourceVersion of the LogKey.
                          type: string
                          maxLength: 64
                undoneIn:
                  description: The later rollout that undid this revision after it had succeeded.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 999999999
                historyLimit:
                  description: The policy's revisionHistoryLimit when the rollout finished. The audit uses it to determine which older records were garbage collected.
                  type: integer
                  format: int64
                  minimum: 0
                digest:
                  description: The SHA-256 of this record, written when the rollout finished. `kubectl reload history --audit` verifies it.
                  type: string
                  maxLength: 64
                previous:
                  description: The digest of the previous rollout's record, if that record existed.
                  type: string
                  maxLength: 64
                actions:
                  description: The results of abort, pause, promote and approve actions during the rollout.
                  type: array
                  maxItems: 4
                  items:
                    type: object
                    required:
                      - action
                      - by
                      - time
                    properties:
                      action:
                        description: The action.
                        type: string
                        enum:
                          - abort
                          - pause
                          - promote
                          - approve
                      wave:
                        description: The wave, for promote and approve.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 16
                      by:
                        description: The user, if admission checked the name. Otherwise the field manager of the write.
                        type: string
                        maxLength: 253
                      reason:
                        description: The reason that the user gave.
                        type: string
                        maxLength: 180
                      time:
                        description: When the operator handled the action.
                        type: string
                        format: date-time
                      refused:
                        description: Why the operator refused the action. Absent if it was accepted.
                        type: string
                        maxLength: 180
                  x-kubernetes-list-type: atomic
                templates:
                  description: The pod templates that were released with the revision, and whose pods start with it. Absent for a config-only edit.
                  type: array
                  maxItems: 50
                  items:
                    type: object
                    required:
                      - name
                    properties:
                      name:
                        description: The name of the ReplicaSet or ControllerRevision, such as web-5d9c7b.
                        type: string
                        maxLength: 253
                  x-kubernetes-list-type: atomic
                answer:
                  description: The result of a request, or of retry.
                  type: object
                  required:
                    - time
                  properties:
                    refused:
                      description: Why the operator refused the request. Absent if it was accepted.
                      type: string
                      maxLength: 512
                    rollout:
                      description: The rollout that the request started, recorded in the Reload <policy>-<rollout>. Absent if it did not start one.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 999999999
                    reason:
                      description: The reason given in the retry request that was handled. Changing the reason creates a new request.
                      type: string
                      maxLength: 180
                    time:
                      description: When the request was handled.
                      type: string
                      format: date-time
                messages:
                  description: The notification progress for each receiver in the messages Helm value. Due means that no message has been delivered yet.
                  type: object
                  maxProperties: 64
                  additionalProperties:
                    type: string
                    maxLength: 16
          x-kubernetes-validations:
            - rule: "!has(self.spec.rollout) || (self.metadata.name.startsWith(self.spec.policy + '-') && self.metadata.name.substring(self.spec.policy.size() + 1).matches('^[1-9][0-9]{0,8}$') && int(self.metadata.name.substring(self.spec.policy.size() + 1)) == self.spec.rollout)"
              message: a Reload with spec.rollout is the operator's, and its name is <policy>-<rollout>
              fieldPath: .metadata.name
            - rule: has(self.spec.rollout) || !self.metadata.name.startsWith(self.spec.policy + '-') || !self.metadata.name.substring(self.spec.policy.size() + 1).matches('^[0-9]+$')
              message: "<policy>-<n> are the operator's names: use generateName, such as web-undo-"
              fieldPath: .metadata.name
            - rule: "!has(oldSelf.status) || !has(oldSelf.status.outcome) || ((has(self.spec.abort) ? has(oldSelf.spec.abort) && self.spec.abort == oldSelf.spec.abort : !has(oldSelf.spec.abort)) && (has(self.spec.pause) ? has(oldSelf.spec.pause) && self.spec.pause == oldSelf.spec.pause : !has(oldSelf.spec.pause)) && (has(self.spec.promote) ? has(oldSelf.spec.promote) && self.spec.promote == oldSelf.spec.promote : !has(oldSelf.spec.promote)) && (has(self.spec.approve) ? has(oldSelf.spec.approve) && self.spec.approve == oldSelf.spec.approve : !has(oldSelf.spec.approve)))"
              message: "the rollout has ended: of it only retry can still be said"
              fieldPath: .spec
