# A canary reloads while other pods are not Ready.

without actions:
  settings:
    releases: WithConfig
    replicas: 2
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 3000
  events:
    - {do: bad edit, seconds: 5}
    - {do: drain, pod: 1, seconds: 26}
    - {do: edit, seconds: 23}
    - {do: undo, seconds: 13}
    - {do: bad checksum, seconds: 31}
    - {do: die, seconds: 28}
    - {do: leader, seconds: 30}
    - {do: edit, seconds: 18}
    - {do: rollback, seconds: 18}
    - {do: bad release, templateDelaySeconds: 3, seconds: 22}
    - {do: undo, seconds: 22}
    - {do: die, seconds: 4}
    - {do: scale, replicas: 7, seconds: 39}
    - {do: rollback, templateDelaySeconds: 2, seconds: 8}

with actions:
  settings:
    releases: WithConfig
    replicas: 2
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 3000
    onFailure: Pause
    gate: errors
  events:
    - {do: bad edit, seconds: 5, gate at 1s: no answer, action at 3s: pause}
    - {do: drain, pod: 1, seconds: 26, action at 3s: resume, gate at 18s: pass}
    - {
        do: edit,
        seconds: 23,
        action at 0s: pause,
        action at 1s: undo,
        undo to at 1s: 0,
        action at 14s: retry
      }
    - {do: undo, seconds: 13, gate at 0s: pass, action at 6s: resume}
    - {do: bad checksum, seconds: 31, action at 6s: resume, action at 21s: retry}
    - {do: die, seconds: 28, gate at 8s: no answer}
    - {do: leader, seconds: 30, gate at 2s: no answer, gate at 17s: pass}
    - {do: edit, seconds: 18, gate at 10s: fail}
    - {do: rollback, seconds: 18}
    - {
        do: bad release,
        templateDelaySeconds: 3,
        seconds: 22,
        action at 7s: pause,
        action at 15s: promote fully,
        gate at 15s: fail,
        gate at 17s: fail,
        action at 24s: pause
      }
    - {do: undo, seconds: 22}
    - {do: die, seconds: 4, action at 0s: promote fully, action at 2s: undo, undo to at 2s: 1}
    - {
        do: scale,
        replicas: 7,
        seconds: 39,
        gate at 8s: no answer,
        gate at 10s: pass,
        action at 21s: pause,
        action at 34s: undo,
        undo to at 34s: 1
      }
    - {do: rollback, templateDelaySeconds: 2, seconds: 8}
