# A StatefulSet gets a new pod spec in the second wave of an edit.

without actions:
  settings:
    releases: WithConfig
    replicas: 7
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 3000
  events:
    - {do: rollback, seconds: 19}
    - {do: edit, seconds: 21}
    - {do: template alone, seconds: 22}
    - {do: leader, seconds: 22}
    - {do: wait, seconds: 31}
    - {do: edit, seconds: 21}
    - {do: bad release, seconds: 14}
    - {do: drain, pod: 4, seconds: 30}
    - {do: wait, seconds: 27}
    - {do: undo, seconds: 1}
    - {do: undo, seconds: 30}
    - {do: bad checksum, seconds: 30}
    - {do: wait, seconds: 34}
    - {do: die, seconds: 16}

with actions:
  settings:
    releases: WithConfig
    replicas: 7
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 3000
    onFailure: Rollback
    gate: answers
  events:
    - {do: rollback, seconds: 19, action at 16s: promote fully}
    - {do: edit, seconds: 21, gate at 14s: no answer}
    - {do: template alone, seconds: 22, action at 2s: approve, action at 20s: promote fully}
    - {do: leader, seconds: 22, gate at 6s: fail}
    - {do: wait, seconds: 31, gate at 2s: no answer, action at 24s: promote}
    - {
        do: edit,
        seconds: 21,
        action at 2s: retry,
        gate at 9s: pass,
        action at 14s: pause,
        action at 15s: promote
      }
    - {do: bad release, seconds: 14}
    - {
        do: drain,
        pod: 4,
        seconds: 30,
        action at 4s: abort,
        action at 9s: resume,
        action at 15s: retry,
        action at 24s: pause,
        gate at 27s: fail
      }
    - {do: wait, seconds: 27, action at 13s: abort, action at 25s: undo, undo to at 25s: 1}
    - {do: undo, seconds: 1}
    - {do: undo, seconds: 30}
    - {do: bad checksum, seconds: 30, gate at 22s: fail}
    - {do: wait, seconds: 34, action at 12s: promote}
    - {do: die, seconds: 16, gate at 3s: pass}
