# A drain gives the template of a frozen StatefulSet a Ready pod.

without actions:
  settings:
    releases: WithConfig
    replicas: 2
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 1000
  events:
    - {do: freeze, seconds: 1}
    - {do: template alone, templateDelaySeconds: 3, seconds: 3}
    - {do: drain, pod: 1, seconds: 29}
    - {do: wait, seconds: 38}
    - {do: bad checksum, templateDelaySeconds: 4, seconds: 8}
    - {do: scale, replicas: 3, seconds: 22}
    - {do: bad release, templateDelaySeconds: 2, seconds: 25}
    - {do: release, templateDelaySeconds: 1, seconds: 28}
    - {do: rollback, templateDelaySeconds: 4, seconds: 21}
    - {do: wait, seconds: 22}
    - {do: bad edit, seconds: 13}
    - {do: die, seconds: 37}
    - {do: wait, seconds: 2}
    - {do: drain, pod: 1, seconds: 2}

with actions:
  settings:
    releases: WithConfig
    replicas: 2
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 1000
    onFailure: Rollback
    gate: answers
  events:
    - {do: freeze, seconds: 1, gate at 0s: pass}
    - {do: template alone, templateDelaySeconds: 3, seconds: 3}
    - {do: drain, pod: 1, seconds: 29, gate at 11s: pass}
    - {do: wait, seconds: 38, gate at 35s: pass}
    - {do: bad checksum, templateDelaySeconds: 4, seconds: 8}
    - {do: scale, replicas: 3, seconds: 22, action at 9s: retry}
    - {do: bad release, templateDelaySeconds: 2, seconds: 25, gate at 24s: pass}
    - {
        do: release,
        templateDelaySeconds: 1,
        seconds: 28,
        gate at 6s: no answer,
        action at 23s: approve
      }
    - {do: rollback, templateDelaySeconds: 4, seconds: 21}
    - {do: wait, seconds: 22, action at 2s: pause, action at 9s: retry}
    - {do: bad edit, seconds: 13, action at 10s: retry}
    - {
        do: die,
        seconds: 37,
        gate at 10s: pass,
        action at 29s: pause,
        gate at 30s: no answer,
        action at 33s: abort
      }
    - {do: wait, seconds: 2}
    - {do: drain, pod: 1, seconds: 2}
