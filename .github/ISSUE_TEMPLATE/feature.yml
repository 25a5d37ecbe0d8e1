name: Feature
description: You need something that Fleet Reload cannot do.
labels: [enhancement]
body:
  - type: textarea
    id: need
    attributes:
      label: What do you need to do?
      description: Describe your app, and how its config reaches the cluster. ROADMAP.md lists what is planned.
    validations: { required: true }
  - type: textarea
    id: today
    attributes:
      label: What do you do today instead?
