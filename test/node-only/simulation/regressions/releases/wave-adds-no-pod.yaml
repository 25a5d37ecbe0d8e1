# A wave adds no pod, under a gate that compares.

without actions:
  settings:
    releases: All
    replicas: 2
    kind: Deployment
    strategy: {surge: 1, unavailable: 0}
    hasSidecars: true
    startsInMs: 2000
  events:
    - {do: die, seconds: 39}
    - {do: undo, seconds: 40}
    - {do: release, templateDelaySeconds: 1, seconds: 22}
    - {do: scale, replicas: 4, seconds: 28}
    - {do: release, templateDelaySeconds: 4, seconds: 2}
    - {do: drain, pod: 4, seconds: 14}
    - {do: drain, pod: 4, seconds: 12}
    - {do: bad edit, seconds: 26}
    - {do: edit, seconds: 20}
    - {do: release, seconds: 20}
    - {do: template alone, templateDelaySeconds: 1, seconds: 3}
    - {do: wait, seconds: 20}
    - {do: edit, seconds: 10}
    - {do: wait, seconds: 9}

with actions:
  settings:
    releases: All
    replicas: 2
    kind: Deployment
    strategy: {surge: 1, unavailable: 0}
    hasSidecars: true
    startsInMs: 2000
    onFailure: Rollback
    gate: errors
  events:
    - {do: die, seconds: 39, gate at 12s: pass}
    - {
        do: undo,
        seconds: 40,
        gate at 10s: pass,
        action at 19s: pause,
        gate at 22s: fail,
        gate at 27s: no answer
      }
    - {
        do: release,
        templateDelaySeconds: 1,
        seconds: 22,
        action at 5s: resume,
        gate at 16s: no answer,
        action at 19s: abort
      }
    - {
        do: scale,
        replicas: 4,
        seconds: 28,
        gate at 1s: pass,
        action at 14s: undo,
        undo to at 14s: 0
      }
    - {do: release, templateDelaySeconds: 4, seconds: 2}
    - {do: drain, pod: 4, seconds: 14}
    - {do: drain, pod: 4, seconds: 12}
    - {do: bad edit, seconds: 26, gate at 13s: pass, action at 15s: approve, gate at 16s: no answer}
    - {do: edit, seconds: 20, gate at 14s: fail, gate at 19s: fail}
    - {do: release, seconds: 20, gate at 15s: fail}
    - {
        do: template alone,
        templateDelaySeconds: 1,
        seconds: 3,
        gate at 1s: pass,
        action at 2s: pause
      }
    - {do: wait, seconds: 20, gate at 2s: pass, gate at 4s: fail}
    - {do: edit, seconds: 10, action at 7s: pause}
    - {do: wait, seconds: 9, gate at 2s: fail}
