# An abort sends the last serving pod back to a stable revision that crashes.

without actions:
  settings:
    releases: WithConfig
    replicas: 3
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 1000
  events:
    - {do: template alone, seconds: 38}
    - {do: wait, seconds: 10}
    - {do: scale, replicas: 0, seconds: 19}
    - {do: release, seconds: 21}
    - {do: die, seconds: 28}
    - {do: bad edit, seconds: 4}
    - {do: wait, seconds: 40}
    - {do: bad release, templateDelaySeconds: 3, seconds: 28}
    - {do: scale, replicas: 7, seconds: 11}
    - {do: edit, seconds: 29}
    - {do: die, seconds: 30}
    - {do: undo, seconds: 3}
    - {do: release, templateDelaySeconds: 2, seconds: 23}
    - {do: die, seconds: 35}

with actions:
  settings:
    releases: WithConfig
    replicas: 3
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 1000
    onFailure: Rollback
    gate: answers
  events:
    - {
        do: template alone,
        seconds: 38,
        action at 24s: approve,
        gate at 26s: pass,
        action at 30s: approve
      }
    - {do: wait, seconds: 10, action at 6s: promote}
    - {do: scale, replicas: 0, seconds: 19, gate at 14s: no answer}
    - {do: release, seconds: 21, gate at 0s: pass, gate at 12s: pass}
    - {do: die, seconds: 28, action at 18s: resume}
    - {do: bad edit, seconds: 4}
    - {do: wait, seconds: 40, action at 4s: resume, action at 7s: promote fully, gate at 30s: pass}
    - {do: bad release, templateDelaySeconds: 3, seconds: 28}
    - {do: scale, replicas: 7, seconds: 11}
    - {do: edit, seconds: 29, gate at 13s: fail, action at 17s: abort}
    - {do: die, seconds: 30, action at 14s: approve}
    - {do: undo, seconds: 3, gate at 0s: pass}
    - {
        do: release,
        templateDelaySeconds: 2,
        seconds: 23,
        action at 6s: promote fully,
        action at 14s: retry,
        gate at 17s: pass,
        action at 18s: retry
      }
    - {do: die, seconds: 35, gate at 23s: fail}
