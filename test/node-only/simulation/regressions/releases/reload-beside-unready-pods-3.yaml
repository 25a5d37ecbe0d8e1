# A canary reloads while other pods are not Ready.

without actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 3000
  events:
    - {do: bad edit, seconds: 38}
    - {do: drain, pod: 5, seconds: 28}
    - {do: release, seconds: 15}
    - {do: bad checksum, templateDelaySeconds: 3, seconds: 14}
    - {do: scale, replicas: 4, seconds: 31}
    - {do: scale, replicas: 2, seconds: 30}
    - {do: wait, seconds: 32}
    - {do: rollback, templateDelaySeconds: 4, seconds: 32}
    - {do: leader, seconds: 35}
    - {do: freeze, seconds: 12}
    - {do: wait, seconds: 17}
    - {do: release, seconds: 26}
    - {do: leader, seconds: 4}
    - {do: bad checksum, seconds: 8}

with actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 3000
    onFailure: Pause
    gate: errors
  events:
    - {
        do: bad edit,
        seconds: 38,
        gate at 18s: no answer,
        gate at 19s: fail,
        action at 22s: promote,
        gate at 34s: pass
      }
    - {do: drain, pod: 5, seconds: 28, gate at 0s: pass}
    - {do: release, seconds: 15}
    - {
        do: bad checksum,
        templateDelaySeconds: 3,
        seconds: 14,
        action at 10s: promote,
        action at 13s: abort,
        gate at 14s: fail
      }
    - {do: scale, replicas: 4, seconds: 31}
    - {do: scale, replicas: 2, seconds: 30}
    - {do: wait, seconds: 32, gate at 6s: pass, gate at 15s: no answer, action at 31s: retry}
    - {
        do: rollback,
        templateDelaySeconds: 4,
        seconds: 32,
        action at 17s: pause,
        action at 18s: resume
      }
    - {do: leader, seconds: 35, gate at 15s: fail}
    - {do: freeze, seconds: 12}
    - {do: wait, seconds: 17, gate at 6s: no answer}
    - {do: release, seconds: 26}
    - {do: leader, seconds: 4}
    - {do: bad checksum, seconds: 8}
