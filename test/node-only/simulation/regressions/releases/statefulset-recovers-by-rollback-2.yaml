# A StatefulSet recovers by a rollback, so its next release needs waves.

without actions:
  settings:
    releases: WithConfig
    replicas: 7
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 2000
  events:
    - {do: scale, replicas: 0, seconds: 23}
    - {do: release, seconds: 38}
    - {do: scale, replicas: 1, seconds: 11}
    - {do: freeze, seconds: 10}
    - {do: freeze, seconds: 5}
    - {do: bad edit, seconds: 21}
    - {do: bad edit, seconds: 39}
    - {do: undo, templateDelaySeconds: 2, seconds: 11}
    - {do: freeze, seconds: 38}
    - {do: wait, seconds: 23}
    - {do: edit, seconds: 24}
    - {do: bad release, seconds: 34}
    - {do: edit, seconds: 13}
    - {do: scale, replicas: 4, seconds: 11}

with actions:
  settings:
    releases: WithConfig
    replicas: 7
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 2000
    onFailure: Pause
    gate: values
  events:
    - {do: scale, replicas: 0, seconds: 23, gate at 11s: pass}
    - {
        do: release,
        seconds: 38,
        gate at 4s: fail,
        action at 5s: approve,
        gate at 5s: pass,
        action at 9s: abort,
        gate at 17s: fail,
        gate at 36s: pass
      }
    - {do: scale, replicas: 1, seconds: 11}
    - {do: freeze, seconds: 10}
    - {do: freeze, seconds: 5}
    - {do: bad edit, seconds: 21, gate at 1s: pass, action at 9s: pause}
    - {do: bad edit, seconds: 39, gate at 13s: pass, action at 33s: approve}
    - {do: undo, templateDelaySeconds: 2, seconds: 11, gate at 5s: pass, action at 8s: retry}
    - {do: freeze, seconds: 38, action at 29s: pause}
    - {
        do: wait,
        seconds: 23,
        gate at 6s: pass,
        gate at 12s: pass,
        action at 15s: resume,
        gate at 21s: pass
      }
    - {
        do: edit,
        seconds: 24,
        gate at 4s: fail,
        action at 8s: promote,
        action at 16s: promote,
        action at 19s: resume,
        gate at 22s: pass
      }
    - {do: bad release, seconds: 34, action at 9s: promote, action at 26s: abort}
    - {do: edit, seconds: 13, gate at 4s: no answer, gate at 10s: pass}
    - {do: scale, replicas: 4, seconds: 11}
