# The next template came just before the last bake, and old code started.

without actions:
  settings:
    releases: WithConfig
    replicas: 2
    kind: Deployment
    strategy: {surge: 2, unavailable: 1}
    hasSidecars: true
    startsInMs: 2000
  events:
    - {do: scale, replicas: 5, seconds: 39}
    - {do: drain, pod: 2, seconds: 14}
    - {do: leader, seconds: 9}
    - {do: rollback, seconds: 15}
    - {do: wait, seconds: 2}
    - {do: release, seconds: 30}
    - {do: release, seconds: 26}
    - {do: checksum, seconds: 27}
    - {do: bad release, templateDelaySeconds: 2, seconds: 16}
    - {do: release, seconds: 28}
    - {do: bad checksum, seconds: 16}
    - {do: undo, seconds: 33}
    - {do: bad release, seconds: 22}
    - {do: leader, seconds: 1}

with actions:
  settings:
    releases: WithConfig
    replicas: 2
    kind: Deployment
    strategy: {surge: 2, unavailable: 1}
    hasSidecars: true
    startsInMs: 2000
    onFailure: Rollback
    gate: values
  events:
    - {
        do: scale,
        replicas: 5,
        seconds: 39,
        action at 1s: retry,
        action at 14s: promote,
        action at 21s: promote,
        gate at 23s: pass,
        gate at 30s: no answer,
        action at 32s: undo,
        undo to at 32s: 0,
        gate at 32s: pass
      }
    - {do: drain, pod: 2, seconds: 14}
    - {do: leader, seconds: 9, gate at 0s: pass}
    - {do: rollback, seconds: 15, action at 7s: resume}
    - {do: wait, seconds: 2}
    - {do: release, seconds: 30, gate at 1s: pass, action at 4s: promote, gate at 16s: pass}
    - {do: release, seconds: 26, action at 22s: resume}
    - {do: checksum, seconds: 27, gate at 21s: fail}
    - {
        do: bad release,
        templateDelaySeconds: 2,
        seconds: 16,
        action at 5s: undo,
        undo to at 5s: 1,
        gate at 11s: no answer
      }
    - {
        do: release,
        seconds: 28,
        gate at 15s: no answer,
        action at 19s: approve,
        action at 27s: approve
      }
    - {do: bad checksum, seconds: 16, action at 4s: abort}
    - {do: undo, seconds: 33, gate at 8s: no answer, gate at 10s: fail, gate at 20s: pass}
    - {do: bad release, seconds: 22}
    - {do: leader, seconds: 1, action at 0s: abort}
