# The next change came just as an undo or a release was complete.

without actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: Deployment
    strategy: {surge: 1, unavailable: 1}
    hasSidecars: true
    startsInMs: 2000
  events:
    - {do: rollback, seconds: 14}
    - {do: edit, seconds: 4}
    - {do: release, seconds: 29}
    - {do: leader, seconds: 40}
    - {do: undo, seconds: 11}
    - {do: bad release, templateDelaySeconds: 3, seconds: 9}
    - {do: bad checksum, seconds: 13}
    - {do: undo, seconds: 11}
    - {do: edit, seconds: 32}
    - {do: rollback, seconds: 8}
    - {do: bad release, seconds: 35}
    - {do: wait, seconds: 25}
    - {do: wait, seconds: 16}
    - {do: bad checksum, templateDelaySeconds: 3, seconds: 28}

with actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: Deployment
    strategy: {surge: 1, unavailable: 1}
    hasSidecars: true
    startsInMs: 2000
    onFailure: Rollback
    gate: job
  events:
    - {do: rollback, seconds: 14}
    - {do: edit, seconds: 4}
    - {do: release, seconds: 29, action at 17s: retry, gate at 21s: fail}
    - {
        do: leader,
        seconds: 40,
        action at 4s: approve,
        gate at 7s: pass,
        action at 11s: promote,
        action at 30s: pause
      }
    - {do: undo, seconds: 11, action at 2s: promote fully, gate at 5s: fail}
    - {do: bad release, templateDelaySeconds: 3, seconds: 9}
    - {do: bad checksum, seconds: 13}
    - {do: undo, seconds: 11}
    - {do: edit, seconds: 32, action at 3s: resume}
    - {do: rollback, seconds: 8}
    - {do: bad release, seconds: 35, gate at 4s: fail}
    - {
        do: wait,
        seconds: 25,
        gate at 4s: fail,
        gate at 14s: pass,
        action at 20s: undo,
        undo to at 20s: 0
      }
    - {do: wait, seconds: 16, action at 14s: approve}
    - {do: bad checksum, templateDelaySeconds: 3, seconds: 28}
