# Slow clocks made a new successor seem down, so it used no surge.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 23%
    replicas: 4
    endsAlone: true
    clockOffsetMs: 971
    serverAheadMs: -27577
    hasSecret: true
    startsInMs: 0
  events:
    - {do: webhook, seconds: 25}
    - {do: applied again, seconds: 20}
    - {do: renew, seconds: 10}
    - {do: die, isCaughtUp: false, seconds: 13}
    - {do: freeze, seconds: 25}
    - {do: wait, seconds: 22}
    - {do: budget, minAvailable: 5, seconds: 14}
    - {do: scale, replicas: 5, seconds: 5}
    - {do: back, seconds: 8}
    - {do: wait, seconds: 17}
    - {do: renew, seconds: 15}
    - {do: kill, pod: 4, seconds: 7}
    - {do: wait, seconds: 5}
    - {do: rubbish, seconds: 12}
    - {do: rubbish, seconds: 1}
    - {do: edit, seconds: 3}
    - {do: wait, seconds: 21}
    - {do: edit, seconds: 5}
    - {do: kill, pod: 2, seconds: 11}
    - {do: quota, seconds: 24}
    - {do: freeze, seconds: 9}
    - {do: kill, pod: 0, seconds: 2}
    - {do: leader, podsLateMs: 2000, delaySeconds: 1, isCaughtUp: false, seconds: 21}
    - {do: freeze, seconds: 3}
    - {do: dependency, seconds: 17}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 23%
    replicas: 4
    unavailable: 1
    endsAlone: true
    clockOffsetMs: 942
    nodesAheadMs: -27577
    serverAheadMs: -27459
    hasSecret: true
    startsInMs: 8000
  events:
    - {do: applied again, seconds: 20}
    - {do: renew, seconds: 10}
    - {do: die, isCaughtUp: false, seconds: 13}
    - {do: freeze, seconds: 25}
    - {do: wait, seconds: 22}
    - {do: budget, minAvailable: 5, seconds: 14}
    - {do: scale, replicas: 5, seconds: 5}
    - {do: back, seconds: 8}
    - {do: wait, seconds: 17}
    - {do: renew, seconds: 15}
    - {do: kill, pod: 4, seconds: 7}
    - {do: wait, seconds: 5}
    - {do: rubbish, seconds: 12}
    - {do: rubbish, seconds: 1}
    - {do: edit, seconds: 3}
    - {do: wait, seconds: 21}
    - {do: edit, seconds: 5}
    - {do: kill, pod: 2, seconds: 11}
    - {do: quota, seconds: 24}
    - {do: freeze, seconds: 9}
    - {do: kill, pod: 1, seconds: 2}
    - {do: leader, podsLateMs: 2000, delaySeconds: 1, isCaughtUp: false, seconds: 21}
    - {do: freeze, seconds: 3}
    - {do: dependency, seconds: 17}
    - {do: applied again, seconds: 6}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 23%
    replicas: 4
    endsAlone: true
    clockOffsetMs: 971
    serverAheadMs: -27577
    hasSecret: true
    startsInMs: 0
  events:
    - {do: webhook, seconds: 25}
    - {do: applied again, seconds: 20}
    - {do: renew, seconds: 10}
    - {do: die, isCaughtUp: false, seconds: 13}
    - {do: freeze, seconds: 25}
    - {do: wait, seconds: 22}
    - {do: budget, minAvailable: 5, seconds: 14}
    - {do: scale, replicas: 5, seconds: 5}
    - {do: back, seconds: 8}
    - {do: wait, seconds: 17}
    - {do: renew, seconds: 15}
    - {do: kill, pod: 4, seconds: 7}
    - {do: wait, seconds: 5}
    - {do: rubbish, seconds: 12}
    - {do: rubbish, seconds: 1}
    - {do: edit, seconds: 3}
    - {do: wait, seconds: 21}
    - {do: edit, seconds: 5}
    - {do: kill, pod: 2, seconds: 11}
    - {do: quota, seconds: 24}
    - {do: freeze, seconds: 9}
    - {do: kill, pod: 0, seconds: 2}
    - {do: leader, podsLateMs: 2000, delaySeconds: 1, isCaughtUp: false, seconds: 21}
    - {do: freeze, seconds: 3}
    - {do: dependency, seconds: 17}

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: [50%]
    maxUnavailable: 23%
    replicas: 4
    endsAlone: true
    clockOffsetMs: 971
    serverAheadMs: -27577
    hasSecret: true
    onFailure: Rollback
    gate: answers
    startsInMs: 0
    lastGateResult: no answer
  events:
    - {do: webhook, seconds: 25, gate at 14s: fail}
    - {
        do: applied again,
        seconds: 20,
        gate at 8s: pass,
        action at 12s: promote fully,
        gate at 14s: pass
      }
    - {do: wait, seconds: 17, action at 14s: retry}
    - {do: wait, seconds: 10}
    - {do: die, isCaughtUp: false, seconds: 13}
    - {do: freeze, seconds: 25, gate at 0s: fail, action at 9s: retry, gate at 22s: fail}
    - {do: wait, seconds: 22}
    - {do: wait, seconds: 16, gate at 6s: no answer}
    - {do: edit, seconds: 16}
    - {do: dependency, seconds: 7}
    - {do: renew, seconds: 5}
    - {do: wait, seconds: 5}
    - {do: wait, seconds: 8}
    - {do: edit, seconds: 25, gate at 9s: pass}
    - {do: rubbish, seconds: 17}
    - {do: wait, seconds: 15, action at 11s: abort}
    - {do: kill, pod: 3, seconds: 7, action at 1s: promote}
    - {do: wait, seconds: 25, gate at 4s: pass, gate at 5s: fail}
    - {do: wait, seconds: 5}
    - {do: edit, seconds: 17}
    - {do: node, seconds: 18, action at 16s: pause}
    - {do: edit, seconds: 1}
    - {do: edit, seconds: 1}
    - {do: bad, seconds: 23, action at 9s: promote, gate at 18s: fail}
    - {do: waves, waves: [1, 50%, 100%], approvals: [50%], maxUnavailable: 20%, seconds: 6}
