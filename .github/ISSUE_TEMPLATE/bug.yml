name: Bug
description: Fleet Reload does something wrong. For a vulnerability, follow SECURITY.md instead.
labels: [bug]
body:
  - type: textarea
    id: happened
    attributes:
      label: What happened?
      description: Say what you changed, what you expected, and what you saw.
    validations: { required: true }
  - type: textarea
    id: versions
    attributes:
      label: Versions
      description: The output of `kubectl reload version` and `kubectl version`.
      render: text
    validations: { required: true }
  - type: textarea
    id: state
    attributes:
      label: State of the policy
      description: The output of `kubectl reload get POLICY` and `kubectl reload doctor`. Remove anything that is private.
      render: text
