# What the API server notes down for `make suite NAME=bench`: every request of the operator but its watches, without the objects. Nothing of anybody else.
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
  - level: Metadata
    users: ["system:serviceaccount:fleet-reload-system:fleet-reload"]
    verbs: [get, list, create, update, patch, delete, deletecollection]
  - level: None
