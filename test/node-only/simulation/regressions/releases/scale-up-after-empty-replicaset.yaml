# A scale-up comes just after a ReplicaSet was scaled to zero.

without actions:
  settings:
    releases: All
    replicas: 2
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 2000
  events:
    - {do: template alone, templateDelaySeconds: 1, seconds: 19}
    - {do: rollback, seconds: 18}
    - {do: rollback, templateDelaySeconds: 2, seconds: 9}
    - {do: edit, seconds: 36}
    - {do: leader, seconds: 10}
    - {do: release, templateDelaySeconds: 4, seconds: 7}
    - {do: bad release, seconds: 1}
    - {do: scale, replicas: 4, seconds: 1}
    - {do: die, seconds: 24}
    - {do: checksum, seconds: 11}
    - {do: die, seconds: 15}
    - {do: release, templateDelaySeconds: 4, seconds: 24}
    - {do: wait, seconds: 22}
    - {do: bad checksum, seconds: 39}

with actions:
  settings:
    releases: All
    replicas: 2
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 2000
    onFailure: Pause
    gate: values
  events:
    - {do: template alone, templateDelaySeconds: 1, seconds: 19, gate at 7s: pass}
    - {do: rollback, seconds: 18}
    - {do: rollback, templateDelaySeconds: 2, gate at 0s: pass, seconds: 9, action at 7s: retry}
    - {do: edit, seconds: 36}
    - {do: leader, seconds: 10, action at 3s: retry}
    - {do: release, templateDelaySeconds: 4, seconds: 7}
    - {do: bad release, seconds: 1}
    - {do: scale, replicas: 4, seconds: 1}
    - {do: die, seconds: 24, gate at 7s: fail, gate at 22s: fail}
    - {do: checksum, seconds: 11, action at 5s: resume, action at 8s: undo, undo to at 8s: 1}
    - {do: die, seconds: 15}
    - {
        do: release,
        templateDelaySeconds: 4,
        seconds: 24,
        action at 10s: abort,
        gate at 19s: pass,
        gate at 23s: pass
      }
    - {do: wait, seconds: 22}
    - {
        do: bad checksum,
        seconds: 39,
        action at 2s: promote fully,
        gate at 6s: fail,
        action at 15s: approve,
        gate at 31s: pass
      }
