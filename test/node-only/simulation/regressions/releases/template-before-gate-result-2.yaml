# The next template ends the last bake before its gate has a result.

without actions:
  settings:
    releases: All
    replicas: 3
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: false
    startsInMs: 0
  events:
    - {do: bad checksum, seconds: 21}
    - {do: die, seconds: 29}
    - {do: edit, seconds: 35}
    - {do: bad checksum, seconds: 40}
    - {do: release, templateDelaySeconds: 3, seconds: 38}
    - {do: release, seconds: 2}
    - {do: wait, seconds: 20}
    - {do: die, seconds: 2}
    - {do: template alone, seconds: 33}
    - {do: undo, seconds: 19}
    - {do: bad edit, seconds: 26}
    - {do: die, seconds: 15}
    - {do: release, seconds: 21}
    - {do: scale, replicas: 7, seconds: 17}

with actions:
  settings:
    releases: All
    replicas: 3
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: false
    startsInMs: 0
    onFailure: Rollback
    gate: errors
  events:
    - {do: bad checksum, seconds: 21, action at 1s: resume, gate at 8s: pass}
    - {do: die, seconds: 29, gate at 0s: pass, action at 14s: retry}
    - {do: edit, seconds: 35, action at 8s: promote, action at 12s: abort, action at 27s: retry}
    - {do: bad checksum, seconds: 40, action at 7s: approve, gate at 10s: pass}
    - {
        do: release,
        templateDelaySeconds: 3,
        seconds: 38,
        gate at 3s: pass,
        action at 11s: retry,
        action at 13s: approve,
        gate at 17s: pass,
        action at 20s: retry,
        action at 28s: approve
      }
    - {do: release, seconds: 2}
    - {do: wait, seconds: 20, gate at 18s: pass}
    - {do: die, seconds: 2}
    - {
        do: template alone,
        seconds: 33,
        action at 13s: pause,
        action at 21s: approve,
        action at 26s: resume
      }
    - {do: undo, seconds: 19}
    - {do: bad edit, seconds: 26, gate at 12s: no answer}
    - {do: die, seconds: 15, gate at 10s: pass}
    - {
        do: release,
        seconds: 21,
        action at 3s: retry,
        action at 6s: approve,
        gate at 12s: fail,
        action at 16s: retry
      }
    - {do: scale, replicas: 7, seconds: 17, gate at 12s: no answer}
