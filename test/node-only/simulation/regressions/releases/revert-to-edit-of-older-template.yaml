# The sources go back to an edit that a pod of an older template still has.

without actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 1000
  events:
    - {do: leader, seconds: 26}
    - {do: bad checksum, seconds: 8}
    - {do: scale, replicas: 3, seconds: 20}
    - {do: rollback, templateDelaySeconds: 2, seconds: 33}
    - {do: leader, seconds: 13}
    - {do: wait, seconds: 31}
    - {do: edit, seconds: 37}
    - {do: release, templateDelaySeconds: 0, seconds: 16}
    - {do: bad checksum, seconds: 9}
    - {do: rollback, templateDelaySeconds: 4, seconds: 7}
    - {do: freeze, seconds: 1}
    - {do: undo, templateDelaySeconds: 0, seconds: 12}
    - {do: bad release, templateDelaySeconds: 3, seconds: 25}
    - {do: bad release, seconds: 19}

with actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 1000
    onFailure: Pause
    gate: values
  events:
    - {do: leader, seconds: 26, gate at 4s: pass, action at 6s: approve}
    - {do: bad checksum, seconds: 8, action at 3s: retry}
    - {do: scale, replicas: 3, seconds: 20, action at 11s: abort}
    - {do: rollback, templateDelaySeconds: 2, seconds: 33, action at 7s: retry}
    - {do: leader, seconds: 13, action at 7s: abort, gate at 7s: fail}
    - {do: wait, seconds: 31, gate at 10s: pass}
    - {do: edit, seconds: 37, gate at 9s: fail, action at 30s: approve, action at 31s: retry}
    - {
        do: release,
        templateDelaySeconds: 0,
        seconds: 16,
        gate at 0s: pass,
        action at 2s: resume,
        action at 9s: promote
      }
    - {do: bad checksum, seconds: 9}
    - {do: rollback, templateDelaySeconds: 4, seconds: 7, gate at 9s: fail}
    - {do: freeze, seconds: 1}
    - {do: undo, templateDelaySeconds: 0, seconds: 12}
    - {
        do: bad release,
        templateDelaySeconds: 3,
        seconds: 25,
        action at 12s: abort,
        gate at 19s: no answer
      }
    - {
        do: bad release,
        seconds: 19,
        gate at 5s: pass,
        gate at 6s: no answer,
        gate at 7s: no answer,
        gate at 10s: pass
      }
