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
        - name: Why
          type: string
          jsonPath: .spec.because
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: "A Reload is the record of one rollout of a policy, and takes the actions for that rollout. The operator makes it, named <policy>-<n>. One that a person makes, with generateName, is a request: the pods should get that revision, or try it again."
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
                - because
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
                  description: "The revision that was rolled out. In a request: the revision that the pods should get."
                  type: string
                  maxLength: 16
                  x-kubernetes-validations:
                    - rule: self.matches("^[0-9a-f]{16}$")
                      message: "revision must be a revision's name: 16 hex digits"
                rollout:
                  description: The number of the rollout that the Reload records, <policy>-<rollout>. Only the operator sets it. A request has none.
                  type: integer
                  minimum: 1
                  maximum: 999999999
                from:
                  description: The stable revision that it came from. Absent for a first one.
                  type: string
                  maxLength: 16
                  x-kubernetes-validations:
                    - rule: self.matches("^[0-9a-f]{16}$")
                      message: "from must be a revision's name: 16 hex digits"
                fromSources:
                  description: The sources of that revision. They are needed to go back to it.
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
                        description: "Names the content: the object <source>-<digest> holds it. That of a Secret is keyed. Absent where an optional source was not there."
                        type: string
                        maxLength: 16
                        x-kubernetes-validations:
                          - rule: self.matches("^[0-9a-f]{16}$")
                            message: digest must be 16 hex digits
                sources:
                  description: The sources of the revision. A request leaves this field out.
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
                        description: "Names the content: the object <source>-<digest> holds it. That of a Secret is keyed. Absent where an optional source was not there."
                        type: string
                        maxLength: 16
                        x-kubernetes-validations:
                          - rule: self.matches("^[0-9a-f]{16}$")
                            message: digest must be 16 hex digits
                change:
                  description: "The name of the edit: the policy's spec.change when the rollout began."
                  type: string
                  minLength: 1
                  maxLength: 128
                changedBy:
                  description: "Who changed the source: the field manager of the edit, such as kubectl-client-side-apply."
                  type: string
                  maxLength: 253
                because:
                  description: Why it was begun, such as "the sources changed".
                  type: string
                  maxLength: 512
                by:
                  description: Your own user name. Any other name is rejected. Without it, the field manager of the write is recorded.
                  type: string
                  minLength: 1
                  maxLength: 253
                abort:
                  description: "End the rollout: pods with the edit go back to stable, and the edit is in quarantine."
                  type: object
                  properties:
                    by:
                      description: Your own user name. Any other name is rejected. Without it, the field manager of the write is recorded.
                      type: string
                      minLength: 1
                      maxLength: 253
                    reason:
                      description: Why you do this, in your own words.
                      type: string
                      maxLength: 180
                pause:
                  description: "Hold the rollout: no other pod gets the edit, and no wave opens. Remove the field to resume."
                  type: object
                  properties:
                    by:
                      description: Your own user name. Any other name is rejected. Without it, the field manager of the write is recorded.
                      type: string
                      minLength: 1
                      maxLength: 253
                    reason:
                      description: Why you do this, in your own words.
                      type: string
                      maxLength: 180
                promote:
                  description: Open waves without waiting for bake, gates or approvals.
                  type: object
                  properties:
                    wave:
                      description: The last wave to open this way. The first wave is 1. Without it, all waves open.
                      type: integer
                      minimum: 1
                      maximum: 16
                    by:
                      description: Your own user name. Any other name is rejected. Without it, the field manager of the write is recorded.
                      type: string
                      minLength: 1
                      maxLength: 253
                    reason:
                      description: Why you do this, in your own words.
                      type: string
                      maxLength: 180
                approve:
                  description: Let a wave open that needs approval.
                  type: object
                  required:
                    - wave
                  properties:
                    wave:
                      description: The wave that may open; the first one is 1.
                      type: integer
                      minimum: 1
                      maximum: 16
                    by:
                      description: Your own user name. Any other name is rejected. Without it, the field manager of the write is recorded.
                      type: string
                      minLength: 1
                      maxLength: 253
                    reason:
                      description: Why you do this, in your own words.
                      type: string
                      maxLength: 180
                retry:
                  description: Lift the quarantine of the revision that failed in this rollout. If the sources still have that content, it is rolled out again.
                  type: object
                  required:
                    - reason
                  properties:
                    by:
                      description: Your own user name. Any other name is rejected. Without it, the field manager of the write is recorded.
                      type: string
                      minLength: 1
                      maxLength: 253
                    reason:
                      description: Why the edit should succeed now, in your own words.
                      type: string
                      minLength: 1
                      maxLength: 180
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
                - rule: "(has(self.because) ? has(oldSelf.because) && self.because == oldSelf.because : !has(oldSelf.because))"
                  message: "spec.because is a record and does not change: make a new Reload"
                - rule: "(has(self.by) ? has(oldSelf.by) && self.by == oldSelf.by : !has(oldSelf.by))"
                  message: "spec.by is a record and does not change: make a new Reload"
                - rule: has(self.rollout) || (!has(self.abort) && !has(self.pause) && !has(self.promote) && !has(self.approve) && !has(self.retry))
                  message: abort, pause, promote, approve and retry are said to the Reload of a rollout, <policy>-<n>, and not to a request
            status:
              description: The result.
              type: object
              properties:
                outcome:
                  description: How the rollout ended. Absent while it runs, and while its pods return to stable.
                  type: string
                  enum:
                    - Succeeded
                    - RolledBack
                    - RollbackFailed
                    - Superseded
                    - Aborted
                message:
                  description: Why it ended so, or what it waits for.
                  type: string
                  maxLength: 512
                change:
                  description: The name of the edit, if the policy got it only after the rollout began. It replaces spec.change.
                  type: string
                  minLength: 1
                  maxLength: 128
                awaitsApproval:
                  description: "The wave that waits for approval. 0, or absent: none does."
                  type: integer
                  minimum: 0
                startedAt:
                  description: When it began.
                  type: string
                  format: date-time
                finishedAt:
                  description: When it ended.
                  type: string
                  format: date-time
                waves:
                  description: The waves that it opened, first to last.
                  type: array
                  maxItems: 16
                  items:
                    type: object
                    required:
                      - upTo
                      - pods
                      - openedAt
                    properties:
                      upTo:
                        description: "How far the wave reached, as the policy said then: a count such as 1, or a share such as 10%."
                        type: string
                        maxLength: 6
                      pods:
                        description: How many pods it reached, counting the waves before it.
                        type: integer
                        minimum: 0
                      openedAt:
                        description: When the wave opened.
                        type: string
                        format: date-time
                      passedAt:
                        description: When its bake ended without a failure.
                        type: string
                        format: date-time
                      gates:
                        description: What the gates saw in its bake, or why they did not judge it.
                        type: string
                        maxLength: 180
                      approvedBy:
                        description: Who let it open, cut to 128 characters. Absent where nobody had to.
                        type: string
                        maxLength: 128
                podCounts:
                  description: Counts of pods.
                  type: object
                  required:
                    - asked
                    - applied
                    - refused
                  properties:
                    asked:
                      description: Pods to which the revision was assigned.
                      type: integer
                      minimum: 0
                    applied:
                      description: Those that applied it.
                      type: integer
                      minimum: 0
                    refused:
                      description: Those that refused it.
                      type: integer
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
                    refused:
                      description: Pods that refused it.
                      type: array
                      maxItems: 100
                      items:
                        type: string
                        maxLength: 253
                    others:
                      description: How many more there were. Absent where all are named.
                      type: integer
                      minimum: 1
                log:
                  description: The end of the log of a container that failed on the revision. Absent if the pod can know a Secret, or its log may not be read.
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
                      description: Its last lines, oldest first.
                      type: array
                      maxItems: 20
                      items:
                        type: string
                        maxLength: 512
                undoneIn:
                  description: The later rollout that took this revision back after it had succeeded.
                  type: integer
                  minimum: 1
                  maximum: 999999999
                historyLimit:
                  description: The policy's revisionHistoryLimit as the rollout ended. The audit knows by it which older records were collected.
                  type: integer
                  minimum: 0
                digest:
                  description: The SHA-256 of this record, written as the rollout ended. `kubectl reload history --audit` checks it.
                  type: string
                  maxLength: 64
                previous:
                  description: The digest of the record of the rollout before. Absent where that was not there.
                  type: string
                  maxLength: 64
                heard:
                  description: The results of abort, pause, promote and approve, until the rollout ended.
                  type: array
                  maxItems: 4
                  items:
                    type: object
                    required:
                      - verb
                      - by
                      - at
                    properties:
                      verb:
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
                      at:
                        description: When the operator handled the action.
                        type: string
                        format: date-time
                      refused:
                        description: Why the operator refused the action. Absent if it was accepted.
                        type: string
                        maxLength: 180
                templates:
                  description: "The templates that the revision came with: their pods start with it. Absent for an edit that came alone."
                  type: array
                  maxItems: 50
                  items:
                    type: object
                    required:
                      - owner
                      - template
                    properties:
                      owner:
                        description: The workload, such as Deployment web.
                        type: string
                        maxLength: 270
                      template:
                        description: Its ReplicaSet or ControllerRevision, such as web-5d9c7b.
                        type: string
                        maxLength: 253
                answer:
                  description: The result of a request, or of retry.
                  type: object
                  required:
                    - at
                  properties:
                    refused:
                      description: Why the operator refused the request. Absent if it was accepted.
                      type: string
                      maxLength: 512
                    rollout:
                      description: "The rollout that it became: the Reload <policy>-<rollout>. Absent where it became none."
                      type: integer
                      minimum: 1
                      maximum: 999999999
                    reason:
                      description: "For retry: the reason in the request that was answered. A different reason is a new request."
                      type: string
                      maxLength: 180
                    at:
                      description: When it was answered.
                      type: string
                      format: date-time
                messages:
                  description: "For each receiver in the chart's value messages: how far it has been notified about the rollout. Due: it has got no message yet."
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
