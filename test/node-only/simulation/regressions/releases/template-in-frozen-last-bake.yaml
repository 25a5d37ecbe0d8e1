# The next template comes in the last bake of a frozen rollout.

without actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 0
  events:
    - {do: release, seconds: 21}
    - {do: leader, seconds: 24}
    - {do: release, seconds: 17}
    - {do: release, seconds: 14}
    - {do: release, seconds: 25}
    - {do: drain, pod: 4, seconds: 29}
    - {do: bad edit, seconds: 33}
    - {do: rollback, templateDelaySeconds: 0, seconds: 29}
    - {do: wait, seconds: 33}
    - {do: wait, seconds: 26}
    - {do: die, seconds: 34}
    - {do: template alone, seconds: 29}
    - {do: freeze, seconds: 5}
    - {do: undo, seconds: 17}

with actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 0
    onFailure: Rollback
    gate: job
  events:
    - {
        do: release,
        seconds: 21,
        gate at 1s: pass,
        gate at 2s: pass,
        gate at 12s: pass,
        action at 15s: undo,
        undo to at 15s: 0
      }
    - {do: leader, seconds: 24, action at 17s: undo, undo to at 17s: 0}
    - {do: release, seconds: 17, action at 10s: resume, gate at 14s: fail}
    - {do: release, seconds: 14}
    - {
        do: release,
        seconds: 25,
        gate at 6s: fail,
        action at 8s: retry,
        action at 9s: retry,
        gate at 10s: pass,
        action at 23s: resume
      }
    - {do: drain, pod: 4, seconds: 29, action at 5s: undo, undo to at 5s: 0}
    - {do: bad edit, seconds: 33, action at 6s: resume, action at 15s: resume}
    - {
        do: rollback,
        templateDelaySeconds: 0,
        seconds: 29,
        gate at 1s: no answer,
        gate at 17s: fail,
        action at 22s: promote,
        gate at 22s: pass
      }
    - {do: wait, seconds: 33, action at 0s: resume, gate at 4s: pass, gate at 26s: pass}
    - {do: wait, seconds: 26, action at 23s: approve}
    - {do: die, seconds: 34}
    - {
        do: template alone,
        seconds: 29,
        action at 6s: resume,
        action at 9s: resume,
        gate at 27s: pass
      }
    - {do: freeze, seconds: 5}
    - {do: undo, seconds: 17, gate at 5s: pass, action at 6s: resume}
