resources: [policy.yaml, deployment.yaml]
configurations: [change.yaml]
configMapGenerator:
  - { name: web-config, files: [app.conf], options: { disableNameSuffixHash: true } }
  - { name: change, files: [app.conf], options: { annotations: { config.kubernetes.io/local-config: "true" } } }
