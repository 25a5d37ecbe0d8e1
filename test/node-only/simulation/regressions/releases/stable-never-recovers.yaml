# With `onFailure: Pause`, the pods on stable never recover.

without actions:
  settings:
    releases: All
    replicas: 4
    kind: Deployment
    strategy: {surge: 3, unavailable: 0}
    hasSidecars: false
    startsInMs: 0
  events:
    - {do: rollback, seconds: 8}
    - {do: undo, seconds: 4}
    - {do: drain, pod: 0, seconds: 1}
    - {do: wait, seconds: 38}
    - {do: drain, pod: 0, seconds: 34}
    - {do: bad checksum, templateDelaySeconds: 2, seconds: 9}
    - {do: wait, seconds: 8}
    - {do: bad checksum, templateDelaySeconds: 1, seconds: 9}
    - {do: bad release, seconds: 23}
    - {do: undo, seconds: 4}
    - {do: scale, replicas: 0, seconds: 26}
    - {do: rollback, seconds: 5}
    - {do: scale, replicas: 1, seconds: 20}
    - {do: bad release, templateDelaySeconds: 4, seconds: 13}

with actions:
  settings:
    releases: All
    replicas: 4
    kind: Deployment
    strategy: {surge: 3, unavailable: 0}
    hasSidecars: false
    startsInMs: 0
    onFailure: Pause
    gate: errors
  events:
    - {do: rollback, seconds: 8, action at 2s: retry}
    - {do: undo, seconds: 4}
    - {do: drain, pod: 0, seconds: 1}
    - {do: wait, seconds: 38, gate at 20s: no answer, action at 25s: approve}
    - {do: drain, pod: 0, seconds: 34, action at 19s: pause}
    - {do: bad checksum, templateDelaySeconds: 2, seconds: 9, gate at 6s: no answer}
    - {do: wait, seconds: 8}
    - {
        do: bad checksum,
        templateDelaySeconds: 1,
        seconds: 9,
        gate at 2s: no answer,
        action at 4s: pause,
        gate at 8s: pass
      }
    - {
        do: bad release,
        seconds: 23,
        action at 10s: promote fully,
        action at 17s: pause,
        action at 21s: approve
      }
    - {do: undo, seconds: 4}
    - {do: scale, replicas: 0, seconds: 26, gate at 4s: fail, action at 19s: resume}
    - {do: rollback, seconds: 5}
    - {do: scale, replicas: 1, seconds: 20, gate at 10s: no answer}
    - {do: bad release, templateDelaySeconds: 4, seconds: 13, action at 8s: resume}
