name: envoy
images: [envoy]
commands: [envoy]
# Envoy watches only the files that its bootstrap config names. Such a workload asks for Watch.
refusals: [Filesystem config update rejected, Filesystem config update failure]
