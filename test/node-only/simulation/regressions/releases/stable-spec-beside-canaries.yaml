# A StatefulSet returns to its stable spec beside the canaries of another spec.

without actions:
  settings:
    releases: WithConfig
    replicas: 5
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 1000
  events:
    - {do: scale, replicas: 7, seconds: 7}
    - {do: wait, seconds: 14}
    - {do: checksum, templateDelaySeconds: 2, seconds: 16}
    - {do: template alone, seconds: 25}
    - {do: bad edit, seconds: 6}
    - {do: leader, seconds: 14}
    - {do: rollback, seconds: 7}
    - {do: leader, seconds: 37}
    - {do: bad release, seconds: 15}
    - {do: die, seconds: 33}
    - {do: release, seconds: 14}
    - {do: undo, seconds: 21}
    - {do: rollback, seconds: 5}
    - {do: scale, replicas: 5, seconds: 36}

with actions:
  settings:
    releases: WithConfig
    replicas: 5
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 1000
    onFailure: Rollback
    gate: errors
  events:
    - {do: scale, replicas: 7, seconds: 7, gate at 6s: pass}
    - {do: wait, seconds: 14}
    - {do: checksum, templateDelaySeconds: 2, seconds: 16}
    - {
        do: template alone,
        seconds: 25,
        action at 4s: promote fully,
        action at 9s: resume,
        gate at 23s: no answer
      }
    - {do: bad edit, seconds: 6, gate at 3s: pass}
    - {do: leader, seconds: 14}
    - {do: rollback, seconds: 7}
    - {do: leader, seconds: 37, action at 2s: pause, gate at 27s: pass}
    - {do: bad release, seconds: 15, gate at 14s: pass}
    - {do: die, seconds: 33}
    - {do: release, seconds: 14, action at 5s: pause}
    - {do: undo, seconds: 21, action at 1s: approve, gate at 2s: fail, gate at 9s: pass}
    - {do: rollback, seconds: 5, gate at 1s: pass}
    - {do: scale, replicas: 5, seconds: 36, action at 17s: pause, gate at 31s: fail}
