# Made by hack/generate/crds.ts from the zod types in crds/: change those.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: reloadrequests.fleetreload.dev
spec:
  group: fleetreload.dev
  scope: Namespaced
  names:
    kind: ReloadRequest
    listKind: ReloadRequestList
    plural: reloadrequests
    singular: reloadrequest
    shortNames:
      - rlr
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
        - name: Action
          type: string
          jsonPath: .spec.action
        - name: By
          type: string
          jsonPath: .spec.by
        - name: Accepted
          type: string
          jsonPath: .status.conditions[?(@.type=="Accepted")].status
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Accepted")].message
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      selectableFields:
        - jsonPath: .spec.policy
        - jsonPath: .spec.action
      schema:
        openAPIV3Schema:
          description: A ReloadRequest asks the operator to take one action, such as approving a wave or undoing an edit. The operator handles each request once. Deleting a request after it has been accepted does not reverse the action.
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
            spec:
              description: The requested action. Cannot be updated.
              type: object
              required:
                - policy
                - action
              properties:
                policy:
                  description: The name of the policy, in the same namespace.
                  type: string
                  minLength: 1
                  maxLength: 253
                  x-kubernetes-validations:
                    - rule: self.matches("^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$")
                      message: policy must be a valid object name, consisting of lowercase letters, digits, hyphens or dots
                action:
                  description: The action to take. Approve allows a wave that requires approval to start. Promote starts waves without waiting for bakes, gates or approvals. Pause holds the rollout until Resume. Abort rolls it back and refuses the edit. Retry tries a refused edit again. Undo rolls out an earlier revision. RevokeApproval and RevokePromotion only affect waves that have not started yet.
                  type: string
                  enum:
                    - Approve
                    - Promote
                    - Pause
                    - Resume
                    - Abort
                    - Retry
                    - Undo
                    - RevokeApproval
                    - RevokePromotion
                rollout:
                  description: The number of the rollout, such as 7 for the Reload web-7. For Retry, this is the rollout that failed, or the next one if another policy or the fleet holds the edit. It is 0 for an edit that was undone before the first rollout. Required for every action except Undo.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 999999999
                wave:
                  description: The wave to approve, or the last wave to promote, starting from 1. Promote defaults to all waves.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 16
                revision:
                  description: The revision that Undo rolls out.
                  type: string
                  maxLength: 16
                  x-kubernetes-validations:
                    - rule: self.matches("^[0-9a-f]{16}$")
                      message: revision must be a revision name of 16 hex digits
                queue:
                  description: If true, Retry only ends the refusal. The edit then waits like a new one, for example for its fleet's stages and limit.
                  type: boolean
                reason:
                  description: A free-form explanation. Required for Retry and Undo.
                  type: string
                  minLength: 1
                  maxLength: 180
                by:
                  description: Your username. Any other name is rejected. If omitted, the field manager of the request is recorded.
                  type: string
                  minLength: 1
                  maxLength: 253
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: spec is immutable
                - rule: has(self.rollout) == (self.action != 'Undo')
                  message: rollout must be omitted for Undo, and is required for all other actions
                - rule: "!has(self.rollout) || self.rollout > 0 || self.action == 'Retry'"
                  message: rollout can only be 0 for Retry
                - rule: has(self.wave) || !(self.action in ["Approve"])
                  message: wave is required for Approve
                - rule: '!has(self.wave) || self.action in ["Approve","Promote"]'
                  message: wave can only be set for Approve and Promote
                - rule: has(self.revision) || !(self.action in ["Undo"])
                  message: revision is required for Undo
                - rule: '!has(self.revision) || self.action in ["Undo"]'
                  message: revision can only be set for Undo
                - rule: '!has(self.queue) || self.action in ["Retry"]'
                  message: queue can only be set for Retry
                - rule: has(self.reason) || !(self.action in ["Retry","Undo"])
                  message: reason is required for Retry and Undo
            status:
              description: The result of the request.
              type: object
              properties:
                conditions:
                  description: The operator's answer, which is final. Absent until the request has been handled.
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
                        description: The condition type. If Accepted is False, the message explains why the request was refused.
                        type: string
                        enum:
                          - Accepted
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
                rollout:
                  description: The rollout that carries out a Retry or Undo, recorded in the Reload <policy>-<rollout>. Absent if none was needed.
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 999999999
