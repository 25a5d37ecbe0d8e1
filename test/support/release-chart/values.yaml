# Of the app: another one is another spec.
version: v1
# The version changes the pod spec as an image does. Otherwise it is in `env`, which counts as config.
likeImage: false
config: "1"
# The app needs a second file of the ConfigMap.
limits: ""
# As many charts do: a hash of the config in an annotation of the template.
checksum: true
# As kustomize does: a hash of the config in the ConfigMap's name.
hashed: false
# How fast the Deployment goes.
minReadySeconds: 0
replicas: 2
kind: Deployment
# More fields of the workload's spec, such as strategy.
spec: {}
# The app's code.
app: ""
