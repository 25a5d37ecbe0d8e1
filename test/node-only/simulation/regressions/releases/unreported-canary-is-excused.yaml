# A failing canary that had not reported to a new leader was excused as unhealthy.

without actions:
  settings:
    releases: All
    replicas: 2
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 0
  events:
    - {do: wait, seconds: 38}
    - {do: bad edit, seconds: 28}
    - {do: template alone, templateDelaySeconds: 3, seconds: 10}
    - {do: template alone, templateDelaySeconds: 1, seconds: 10}
    - {do: die, seconds: 28}
    - {do: template alone, templateDelaySeconds: 4, seconds: 25}
    - {do: wait, seconds: 6}
    - {do: bad edit, seconds: 5}
    - {do: release, seconds: 1}
    - {do: leader, seconds: 2}
    - {do: rollback, seconds: 5}
    - {do: rollback, seconds: 15}
    - {do: rollback, seconds: 36}
    - {do: undo, templateDelaySeconds: 3, seconds: 30}

with actions:
  settings:
    releases: All
    replicas: 2
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 0
    onFailure: Pause
    gate: job
  events:
    - {do: wait, seconds: 38, gate at 6s: fail, action at 17s: approve}
    - {do: bad edit, seconds: 28, action at 20s: approve, action at 25s: resume}
    - {do: template alone, templateDelaySeconds: 3, seconds: 10}
    - {do: template alone, templateDelaySeconds: 1, seconds: 10}
    - {do: die, seconds: 28}
    - {
        do: template alone,
        templateDelaySeconds: 4,
        seconds: 25,
        gate at 19s: no answer,
        gate at 21s: pass
      }
    - {do: wait, seconds: 6, action at 4s: promote}
    - {do: bad edit, seconds: 5}
    - {do: release, seconds: 1}
    - {do: leader, seconds: 2, gate at 0s: pass}
    - {do: rollback, seconds: 5, action at 4s: pause}
    - {do: rollback, seconds: 15, action at 12s: approve}
    - {do: rollback, seconds: 36, gate at 5s: pass}
    - {
        do: undo,
        templateDelaySeconds: 3,
        action at 2s: promote fully,
        seconds: 30,
        action at 14s: pause,
        action at 17s: retry,
        action at 20s: retry,
        gate at 22s: fail
      }
