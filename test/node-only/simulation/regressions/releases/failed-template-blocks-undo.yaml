# A StatefulSet's failed template blocks an undo.

without actions:
  settings:
    releases: WithConfig
    replicas: 3
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 0
  events:
    - {do: scale, replicas: 7, seconds: 10}
    - {do: undo, seconds: 3}
    - {do: edit, seconds: 15}
    - {do: die, seconds: 28}
    - {do: wait, seconds: 1}
    - {do: die, seconds: 26}
    - {do: leader, seconds: 32}
    - {do: freeze, seconds: 7}
    - {do: die, seconds: 14}
    - {do: wait, seconds: 4}
    - {do: release, templateDelaySeconds: 2, seconds: 19}
    - {do: bad checksum, seconds: 21}
    - {do: freeze, seconds: 24}
    - {do: edit, seconds: 38}

with actions:
  settings:
    releases: WithConfig
    replicas: 3
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 0
    onFailure: Pause
    gate: errors
  events:
    - {do: scale, replicas: 7, seconds: 10}
    - {do: undo, seconds: 3}
    - {do: edit, seconds: 15}
    - {do: die, seconds: 28, gate at 4s: no answer, action at 23s: abort, gate at 24s: no answer}
    - {do: wait, seconds: 1}
    - {do: die, seconds: 26, gate at 12s: fail, gate at 14s: no answer}
    - {do: leader, seconds: 32, gate at 2s: pass, gate at 14s: fail, gate at 16s: no answer}
    - {do: freeze, seconds: 7}
    - {do: die, seconds: 14}
    - {do: wait, seconds: 4}
    - {do: release, templateDelaySeconds: 2, seconds: 19}
    - {do: bad checksum, seconds: 21, action at 1s: approve}
    - {do: freeze, seconds: 24, action at 5s: pause, gate at 15s: pass}
    - {
        do: edit,
        seconds: 38,
        action at 10s: undo,
        undo to at 10s: 0,
        action at 21s: retry,
        action at 26s: pause
      }
