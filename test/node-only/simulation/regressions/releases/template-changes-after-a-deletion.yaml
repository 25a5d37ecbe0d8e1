# A StatefulSet gets another template between the deletion of a pod and the start of its successor.

with actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 2000
    onFailure: Pause
    gate: job
  events:
    - {do: template alone, templateDelaySeconds: 3, seconds: 12, action at 8s: approve}
    - {do: release, seconds: 30, action at 6s: approve}
    - {do: template alone, seconds: 23, action at 7s: resume, gate at 11s: pass}
    - {do: release, seconds: 5, gate at 0s: fail}
    - {do: bad edit, seconds: 31, action at 5s: approve, action at 7s: pause}
    - {
        do: release,
        templateDelaySeconds: 4,
        action at 0s: resume,
        seconds: 16,
        action at 6s: approve,
        action at 18s: promote fully
      }
    - {do: undo, seconds: 36, action at 9s: approve, gate at 26s: no answer}
    - {do: bad release, seconds: 19}
    - {
        do: template alone,
        seconds: 31,
        action at 5s: promote,
        gate at 7s: pass,
        gate at 12s: no answer,
        gate at 23s: fail,
        action at 24s: retry,
        gate at 27s: pass
      }
    - {
        do: bad edit,
        seconds: 29,
        action at 4s: retry,
        action at 6s: resume,
        gate at 7s: no answer,
        action at 13s: resume,
        action at 14s: resume
      }
    - {do: wait, seconds: 36, action at 2s: approve}
    - {
        do: leader,
        seconds: 39,
        action at 3s: undo,
        undo to at 3s: 0,
        gate at 12s: fail,
        gate at 15s: fail,
        gate at 23s: no answer,
        gate at 37s: fail
      }
    - {do: edit, seconds: 37, action at 4s: approve, gate at 25s: pass}
    - {do: freeze, seconds: 34, action at 12s: pause}
