# Slow clocks made a new successor seem down, so it used no surge.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 84%
    replicas: 5
    endsAlone: true
    clockOffsetMs: 562
    serverAheadMs: -25181
    hasSecret: true
    startsInMs: 2000
  events:
    - {do: edit, seconds: 8}
    - {do: rubbish, seconds: 17}
    - {do: renew, seconds: 12}
    - {do: bad, seconds: 11}
    - {do: freeze, seconds: 2}
    - {do: back, seconds: 7}
    - {do: rubbish, seconds: 5}
    - {do: leader, podsLateMs: 2000, delaySeconds: 2, isCaughtUp: true, seconds: 1}
    - {do: edit, seconds: 8}
    - {do: rubbish, seconds: 18}
    - {do: dependency, seconds: 13}
    - {do: wait, seconds: 24}
    - {do: wait, seconds: 12}
    - {do: node, seconds: 21}
    - {do: wait, seconds: 25}
    - {do: scale, replicas: 3, seconds: 2}
    - {do: wait, seconds: 21}
    - {do: bad, seconds: 18}
    - {do: renew, seconds: 13}
    - {do: wait, seconds: 2}
    - {do: scale, replicas: 6, seconds: 16}
    - {do: kill, pod: 2, seconds: 10}
    - {do: scale, replicas: 6, seconds: 6}
    - {do: wait, seconds: 13}
    - {do: renew, seconds: 16}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 84%
    replicas: 5
    unavailable: 2
    endsAlone: false
    clockOffsetMs: 817
    nodesAheadMs: -25181
    serverAheadMs: -14929
    hasSecret: true
    startsInMs: 2000
  events:
    - {do: rubbish, seconds: 17}
    - {do: renew, seconds: 12}
    - {do: bad, seconds: 11}
    - {do: freeze, seconds: 2}
    - {do: back, seconds: 7}
    - {do: rubbish, seconds: 5}
    - {do: leader, podsLateMs: 2000, delaySeconds: 2, isCaughtUp: true, seconds: 1}
    - {do: edit, seconds: 8}
    - {do: rubbish, seconds: 18}
    - {do: dependency, seconds: 13}
    - {do: wait, seconds: 24}
    - {do: wait, seconds: 12}
    - {do: node, seconds: 21}
    - {do: wait, seconds: 25}
    - {do: scale, replicas: 3, seconds: 2}
    - {do: wait, seconds: 21}
    - {do: bad, seconds: 18}
    - {do: renew, seconds: 13}
    - {do: wait, seconds: 2}
    - {do: scale, replicas: 6, seconds: 16}
    - {do: kill, pod: 2, seconds: 10}
    - {do: scale, replicas: 6, seconds: 6}
    - {do: wait, seconds: 13}
    - {do: renew, seconds: 16}
    - {do: renew, seconds: 24}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 84%
    replicas: 5
    endsAlone: true
    clockOffsetMs: 562
    serverAheadMs: -25181
    hasSecret: true
    startsInMs: 2000
  events:
    - {do: edit, seconds: 8}
    - {do: rubbish, seconds: 17}
    - {do: renew, seconds: 12}
    - {do: bad, seconds: 11}
    - {do: freeze, seconds: 2}
    - {do: back, seconds: 7}
    - {do: rubbish, seconds: 5}
    - {do: leader, podsLateMs: 2000, delaySeconds: 2, isCaughtUp: true, seconds: 1}
    - {do: edit, seconds: 8}
    - {do: rubbish, seconds: 18}
    - {do: dependency, seconds: 13}
    - {do: wait, seconds: 24}
    - {do: wait, seconds: 12}
    - {do: node, seconds: 21}
    - {do: wait, seconds: 25}
    - {do: scale, replicas: 3, seconds: 2}
    - {do: wait, seconds: 21}
    - {do: bad, seconds: 18}
    - {do: renew, seconds: 13}
    - {do: wait, seconds: 2}
    - {do: scale, replicas: 6, seconds: 16}
    - {do: kill, pod: 2, seconds: 10}
    - {do: scale, replicas: 6, seconds: 6}
    - {do: wait, seconds: 13}
    - {do: renew, seconds: 16}

with actions:
  settings:
    kind: StatefulSet
    waves: [1, 50%, 100%]
    approvals: [100%]
    maxUnavailable: 84%
    replicas: 5
    endsAlone: true
    clockOffsetMs: 562
    serverAheadMs: -25181
    hasSecret: true
    onFailure: Rollback
    gate: job
    startsInMs: 2000
    lastGateResult: pass
  events:
    - {do: wait, seconds: 1}
    - {do: edit, seconds: 8}
    - {do: rubbish, seconds: 17, action at 15s: resume}
    - {do: renew, seconds: 12, action at 6s: approve, gate at 11s: no answer}
    - {do: bad, seconds: 11}
    - {do: edit, seconds: 20, action at 2s: promote fully}
    - {do: wait, seconds: 2}
    - {do: back, seconds: 7}
    - {do: wait, seconds: 17, action at 4s: pause, action at 13s: pause}
    - {do: back, seconds: 9}
    - {do: edit, seconds: 1}
    - {do: edit, seconds: 8, action at 0s: promote fully}
    - {do: rubbish, seconds: 18}
    - {do: dependency, seconds: 13, action at 0s: abort, action at 4s: approve}
    - {do: edit, seconds: 23}
    - {
        do: edit,
        seconds: 24,
        action at 7s: resume,
        action at 11s: approve,
        gate at 17s: pass,
        gate at 18s: no answer
      }
    - {do: wait, seconds: 25, action at 21s: resume}
    - {do: node, seconds: 12, gate at 9s: fail}
    - {do: wait, seconds: 21}
    - {do: wait, seconds: 24, gate at 4s: no answer}
    - {do: wait, seconds: 25, action at 24s: retry}
    - {do: wait, seconds: 7, action at 5s: approve}
    - {do: wait, seconds: 10, action at 5s: retry, gate at 6s: pass}
    - {do: wait, seconds: 2}
    - {do: wait, seconds: 24, gate at 20s: fail}
