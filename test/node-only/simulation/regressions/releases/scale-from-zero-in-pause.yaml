# A scale from zero comes in a paused last bake, while the next template waits.

without actions:
  settings:
    releases: All
    replicas: 2
    kind: Deployment
    strategy: {surge: 3, unavailable: 0}
    hasSidecars: true
    startsInMs: 3000
  events:
    - {do: release, templateDelaySeconds: 1, seconds: 31}
    - {do: undo, seconds: 31}
    - {do: release, seconds: 8}
    - {do: drain, pod: 2, seconds: 38}
    - {do: drain, pod: 0, seconds: 32}
    - {do: bad edit, seconds: 29}
    - {do: scale, replicas: 0, seconds: 18}
    - {do: wait, seconds: 5}
    - {do: release, templateDelaySeconds: 2, seconds: 33}
    - {do: bad edit, seconds: 32}
    - {do: release, seconds: 7}
    - {do: wait, seconds: 3}
    - {do: wait, seconds: 35}
    - {do: wait, seconds: 37}

with actions:
  settings:
    releases: All
    replicas: 2
    kind: Deployment
    strategy: {surge: 3, unavailable: 0}
    hasSidecars: true
    startsInMs: 3000
    onFailure: Rollback
    gate: answers
  events:
    - {
        do: release,
        templateDelaySeconds: 1,
        seconds: 31,
        gate at 11s: pass,
        action at 17s: retry,
        action at 25s: retry
      }
    - {do: undo, seconds: 31, gate at 2s: pass}
    - {do: release, seconds: 8}
    - {do: drain, pod: 2, seconds: 38, gate at 6s: fail}
    - {do: drain, pod: 0, seconds: 32, action at 0s: retry, gate at 29s: pass}
    - {do: bad edit, seconds: 29}
    - {do: scale, replicas: 0, seconds: 18}
    - {do: wait, seconds: 5}
    - {do: release, templateDelaySeconds: 2, action at 1s: approve, seconds: 33}
    - {do: bad edit, seconds: 32, gate at 6s: pass, gate at 7s: pass, action at 19s: resume}
    - {do: release, seconds: 7, action at 5s: undo, undo to at 5s: 0}
    - {do: wait, seconds: 3}
    - {do: wait, seconds: 35, action at 5s: promote fully}
    - {do: wait, seconds: 37, gate at 34s: no answer}
