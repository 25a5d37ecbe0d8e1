# The next change came just as an undo or a release was complete.

without actions:
  settings:
    releases: All
    replicas: 5
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 3000
  events:
    - {do: release, templateDelaySeconds: 3, seconds: 1}
    - {do: wait, seconds: 7}
    - {do: bad checksum, seconds: 3}
    - {do: release, templateDelaySeconds: 2, seconds: 38}
    - {do: edit, seconds: 9}
    - {do: release, seconds: 23}
    - {do: freeze, seconds: 3}
    - {do: leader, seconds: 26}
    - {do: bad release, seconds: 5}
    - {do: bad edit, seconds: 29}
    - {do: scale, replicas: 2, seconds: 20}
    - {do: release, seconds: 12}
    - {do: release, templateDelaySeconds: 0, seconds: 14}
    - {do: drain, pod: 0, seconds: 16}

with actions:
  settings:
    releases: All
    replicas: 5
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 3000
    onFailure: Rollback
    gate: answers
  events:
    - {do: release, templateDelaySeconds: 3, seconds: 1}
    - {do: wait, seconds: 7, action at 6s: resume}
    - {do: bad checksum, seconds: 3}
    - {
        do: release,
        templateDelaySeconds: 2,
        seconds: 38,
        action at 4s: abort,
        gate at 8s: pass,
        gate at 18s: pass,
        gate at 34s: no answer
      }
    - {do: edit, seconds: 9, gate at 2s: pass, action at 5s: promote, action at 8s: approve}
    - {do: release, seconds: 23, action at 1s: approve, gate at 10s: pass, action at 20s: resume}
    - {do: freeze, seconds: 3}
    - {do: leader, seconds: 26, action at 1s: retry, action at 15s: pause, action at 16s: resume}
    - {do: bad release, seconds: 5, action at 3s: retry}
    - {
        do: bad edit,
        seconds: 29,
        action at 0s: promote,
        action at 12s: pause,
        gate at 16s: fail,
        gate at 20s: pass
      }
    - {do: scale, replicas: 2, seconds: 20, gate at 18s: pass}
    - {
        do: release,
        seconds: 12,
        action at 3s: promote,
        action at 4s: retry,
        action at 11s: undo,
        undo to at 11s: 0
      }
    - {do: release, templateDelaySeconds: 0, seconds: 14}
    - {do: drain, pod: 0, seconds: 16}
