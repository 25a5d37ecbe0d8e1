# A scale-up comes just after a ReplicaSet was lowered.

without actions:
  settings:
    releases: WithConfig
    replicas: 3
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 2000
  events:
    - {do: die, seconds: 38}
    - {do: rollback, seconds: 6}
    - {do: wait, seconds: 33}
    - {do: freeze, seconds: 35}
    - {do: drain, pod: 0, seconds: 35}
    - {do: bad release, templateDelaySeconds: 3, seconds: 4}
    - {do: wait, seconds: 5}
    - {do: drain, pod: 1, seconds: 31}
    - {do: freeze, seconds: 19}
    - {do: checksum, seconds: 15}
    - {do: bad checksum, templateDelaySeconds: 2, seconds: 1}
    - {do: scale, replicas: 7, seconds: 12}
    - {do: scale, replicas: 6, seconds: 14}
    - {do: bad release, templateDelaySeconds: 1, seconds: 24}

with actions:
  settings:
    releases: WithConfig
    replicas: 3
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 2000
    onFailure: Pause
    gate: job
  events:
    - {do: die, seconds: 38}
    - {do: rollback, seconds: 6}
    - {do: wait, seconds: 33, gate at 12s: pass}
    - {
        do: freeze,
        seconds: 35,
        gate at 14s: fail,
        gate at 17s: pass,
        gate at 18s: pass,
        gate at 34s: pass
      }
    - {do: drain, pod: 0, seconds: 35, action at 16s: pause, action at 27s: retry}
    - {do: bad release, templateDelaySeconds: 3, seconds: 4, gate at 5s: no answer}
    - {do: wait, seconds: 5}
    - {do: drain, pod: 1, seconds: 31, gate at 0s: pass}
    - {do: freeze, seconds: 19, gate at 16s: fail, gate at 18s: pass}
    - {do: checksum, seconds: 15, action at 8s: pause, action at 11s: undo, undo to at 11s: 0}
    - {do: bad checksum, templateDelaySeconds: 2, seconds: 1}
    - {
        do: scale,
        replicas: 7,
        seconds: 12,
        action at 9s: approve,
        gate at 10s: pass,
        action at 11s: undo,
        undo to at 11s: 0
      }
    - {do: scale, replicas: 6, seconds: 14, action at 13s: pause}
    - {do: bad release, templateDelaySeconds: 1, seconds: 24, action at 11s: promote}
