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
          description: A Reload records one rollout of a policy. Only the operator can create it, with the name <policy>-<n>. To control a rollout, create a ReloadRequest.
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
              description: What was rolled out, and why. Cannot be updated.
              type: object
              required:
                - policy
                - revision
                - rollout
                - reason
              properties:
                policy:
                  description: The name of the policy, in the same namespace.
                  type: string
                  minLength: 1
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                      message: policy must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                revision:
                  description: The revision that was rolled out.
                  type: string
                  maxLength: 16
                  x-kubernetes-validations:
                    - rule: self.matches("^[0-9a-f]{16}$")
                      message: revision must be a revision name of 16 hex digits
                rollout:
                  description: The number of the rollout that this Reload records, as in <policy>-<rollout>.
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
                      message: from must be a revision name of 16 hex digits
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
                  description: The sources of the revision.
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
                summary:
                  description: What the rollout changes, such as "ConfigMap web-config, default.conf".
                  type: string
                  maxLength: 253
                changedBy:
                  description: The field manager that edited the source or the pod template, such as kubectl-client-side-apply. It names a tool, and not a person.
                  type: string
                  maxLength: 253
                helm:
                  description: The Helm release that made the change.
                  type: object
                  required:
                    - release
                  properties:
                    release:
                      description: The name of the release.
                      type: string
                      maxLength: 253
                    namespace:
                      description: The release's namespace, if it is not that of the policy.
                      type: string
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                      maxLength: 63
                    revision:
                      description: The revision that made the change. Absent if the operator cannot read it.
                      type: integer
                      format: int64
                      minimum: 1
                    serving:
                      description: The revision that the pods ran when the rollout started, if it is known.
                      type: integer
                      format: int64
                      minimum: 1
                reason:
                  description: Why the rollout was started, such as "the sources changed".
                  type: string
                  maxLength: 512
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: spec is immutable
            status:
              description: The progress and result of the rollout.
              type: object
              properties:
                conditions:
                  description: Standard conditions, for use with kubectl wait. Absent until the rollout has finished.
                  type: array
                  maxItems: 8
                  items:
                    type: object
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                    properties:
                      type:
                        description: "The condition type. Complete: the rollout has finished, including any rollback. Succeeded: its revision became stable. The reason is the outcome."
                        type: string
                        enum:
                          - Complete
                          - Succeeded
                      status:
                        description: Whether the condition is met.
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      observedGeneration:
                        description: The generation of the spec that this condition describes.
                        type: integer
                        format: int64
                        minimum: 0
                      lastTransitionTime:
                        description: When the status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: A machine-readable reason for the status.
                        type: string
                        minLength: 1
                        maxLength: 64
                        x-kubernetes-validations:
                          - rule: self.matches("^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$")
                            message: reason must be one word
                      message:
                        description: A human-readable explanation of the status.
                        type: string
                        maxLength: 512
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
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
                explanation:
                  description: The end of the rollout as notifications report it. Absent if it was superseded.
                  type: object
                  required:
                    - what
                  properties:
                    what:
                      description: What happened.
                      type: string
                      maxLength: 512
                    why:
                      description: The cause of a failure.
                      type: string
                      maxLength: 512
                    next:
                      description: The step that was advised.
                      type: string
                      maxLength: 512
                    details:
                      description: Further facts, one sentence each.
                      type: array
                      maxItems: 6
                      items:
                        type: string
                        maxLength: 512
                      x-kubernetes-list-type: atomic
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
                      clauses:
                        description: The parts of the text, for explanations. They can change in any version.
                        type: array
                        maxItems: 32
                        items:
                          type: object
                          required:
                            - kind
                          properties:
                            kind:
                              description: "Person: begins with a user's name. Gate, Unjudged: a gate's result, or that it has none. Rejection: a gate found a refusal in the log. Split: a gate found the fault on stable, too. Exit: has an exit code. Log: the command that shows the log. Back: the old files are back."
                              type: string
                              enum:
                                - Plain
                                - Person
                                - Gate
                                - Unjudged
                                - Rejection
                                - Split
                                - Exit
                                - Log
                                - Back
                            gate:
                              description: The gate that the clause is about.
                              type: string
                              maxLength: 63
                            semicolons:
                              description: The number of semicolons inside the clause.
                              type: integer
                              format: int64
                              minimum: 1
                        x-kubernetes-list-type: atomic
                      finding:
                        description: The most serious difference from stable with which the wave passed.
                        type: string
                        enum:
                          - MoreErrors
                          - HigherLatency
                          - NewLogLine
                      shortened:
                        description: Present if the bake ended early.
                        type: object
                        required:
                          - reason
                          - seconds
                        properties:
                          reason:
                            description: Why the bake ended early.
                            type: string
                            enum:
                              - GatesPassed
                              - NothingToRead
                              - NothingToJudge
                              - ReleaseBudget
                          seconds:
                            description: The time saved, which is added to the last bake.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 86400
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
                    - encrypted
                  properties:
                    pod:
                      description: The pod's name.
                      type: string
                      maxLength: 253
                    container:
                      description: The container's name.
                      type: string
                      maxLength: 63
                    masked:
                      description: Whether the operator knew all values of the pod's Secrets, and has hidden them. Otherwise the log is shown only on request.
                      type: boolean
                    encrypted:
                      description: The last log lines and the errors before them. `kubectl reload get` decrypts them for users who are allowed to read the pod's log.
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
                actions:
                  description: The results of Abort, Pause, Promote and Approve actions during the rollout.
                  type: array
                  maxItems: 8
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
                          - Abort
                          - Pause
                          - Promote
                          - Approve
                      wave:
                        description: The wave, for Promote and Approve.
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
                      from:
                        description: The name of the template that was serving before.
                        type: string
                        maxLength: 253
                  x-kubernetes-list-type: atomic
                messages:
                  description: The notification progress for each receiver in the messages Helm value. Due means that no message has been delivered yet.
                  type: object
                  maxProperties: 64
                  additionalProperties:
                    type: string
                    maxLength: 16
          x-kubernetes-validations:
            - rule: self.metadata.name.startsWith(self.spec.policy + '-') && self.metadata.name.substring(self.spec.policy.size() + 1).matches('^[1-9][0-9]{0,8}$') && int(self.metadata.name.substring(self.spec.policy.size() + 1)) == self.spec.rollout
              message: the name must be <policy>-<rollout>
              fieldPath: .metadata.name
