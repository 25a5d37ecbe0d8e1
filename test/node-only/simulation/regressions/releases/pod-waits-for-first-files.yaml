# A pod is waiting for its first files when the next template passes.

without actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 0
  events:
    - {do: drain, pod: 0, seconds: 11}
    - {do: wait, seconds: 37}
    - {do: wait, seconds: 29}
    - {do: freeze, seconds: 20}
    - {do: undo, seconds: 15}
    - {do: release, seconds: 15}
    - {do: freeze, seconds: 37}
    - {do: scale, replicas: 2, seconds: 5}
    - {do: template alone, seconds: 4}
    - {do: die, seconds: 8}
    - {do: template alone, seconds: 20}
    - {do: wait, seconds: 4}
    - {do: scale, replicas: 7, seconds: 20}
    - {do: drain, pod: 4, seconds: 30}

with actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 0
    onFailure: Rollback
    gate: answers
  events:
    - {do: drain, pod: 0, seconds: 11}
    - {do: wait, seconds: 37, gate at 27s: pass, action at 29s: abort}
    - {do: wait, seconds: 29}
    - {do: freeze, seconds: 20, gate at 2s: fail, action at 12s: approve, gate at 18s: pass}
    - {do: undo, seconds: 15}
    - {do: release, seconds: 15}
    - {
        do: freeze,
        seconds: 37,
        action at 9s: promote,
        gate at 9s: fail,
        gate at 17s: pass,
        action at 27s: pause
      }
    - {do: scale, replicas: 2, seconds: 5}
    - {do: template alone, seconds: 4, gate at 2s: fail}
    - {do: die, seconds: 8}
    - {do: template alone, seconds: 20, gate at 18s: pass}
    - {do: wait, seconds: 4}
    - {do: scale, replicas: 7, seconds: 20}
    - {do: drain, pod: 4, seconds: 30, action at 1s: undo, undo to at 1s: 0}
