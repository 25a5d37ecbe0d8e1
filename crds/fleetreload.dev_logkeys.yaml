# Made by hack/generate/crds.ts from the zod types in crds/: change those.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: logkeys.fleetreload.dev
spec:
  group: fleetreload.dev
  scope: Namespaced
  names:
    kind: LogKey
    listKind: LogKeyList
    plural: logkeys
    singular: logkey
    shortNames:
      - rlk
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Pod
          type: string
          jsonPath: .spec.pod
      schema:
        openAPIV3Schema:
          description: "A LogKey holds the key of the encrypted log in a Reload. The operator creates it. Do not grant access to it: an admission policy gives the key to users who are allowed to read the pod's log."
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
              description: The key, and the pod whose log it protects.
              type: object
              required:
                - pod
                - key
              properties:
                pod:
                  description: The name of the pod that wrote the log.
                  type: string
                  maxLength: 253
                key:
                  description: The AES-256 key, in hexadecimal.
                  type: string
                  maxLength: 64
