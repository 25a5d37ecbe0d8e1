# Failing pods blocked the replacement that tests whether the webhook is back.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 95%
    replicas: 6
    endsAlone: true
    minReadyMs: 7000
    clockOffsetMs: 344
    nodesAheadMs: 6606
    serverAheadMs: -5526
    hasSecret: true
    startsInMs: 3000
  events:
    - {do: quota, seconds: 4}
    - {do: back, seconds: 16}
    - {do: kill, pod: 0, seconds: 11}
    - {do: wait, seconds: 17}
    - {do: quota, seconds: 25}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 33%, seconds: 16}
    - {do: slow, seconds: 4}
    - {do: dependency, seconds: 5}
    - {do: rubbish, seconds: 8}
    - {do: slow, seconds: 8}
    - {do: rubbish, seconds: 24}
    - {do: renew, seconds: 1}
    - {do: freeze, seconds: 10}
    - {do: webhook, seconds: 16}
    - {do: quota, seconds: 13}
    - {do: budget, minAvailable: 7, seconds: 2}
    - {do: dependency, seconds: 2}
    - {do: kill, pod: 0, seconds: 3}
    - {do: leader, podsLateMs: 4000, delaySeconds: 2, isCaughtUp: false, seconds: 4}
    - {do: wait, seconds: 9}
    - {do: edit, seconds: 23}
    - {do: quota, seconds: 22}
    - {do: renew, seconds: 19}
    - {do: dependency, seconds: 15}
    - {do: dependency, seconds: 8}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 95%
    replicas: 6
    unavailable: 1
    endsAlone: true
    clockOffsetMs: 344
    nodesAheadMs: 6606
    serverAheadMs: -5526
    hasSecret: true
    startsInMs: 3000
  events:
    - {do: quota, seconds: 4}
    - {do: back, seconds: 16}
    - {do: kill, pod: 0, seconds: 11}
    - {do: wait, seconds: 17}
    - {do: quota, seconds: 25}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 33%, seconds: 16}
    - {do: slow, seconds: 4}
    - {do: dependency, seconds: 5}
    - {do: rubbish, seconds: 8}
    - {do: slow, seconds: 8}
    - {do: rubbish, seconds: 24}
    - {do: renew, seconds: 1}
    - {do: freeze, seconds: 10}
    - {do: webhook, seconds: 16}
    - {do: quota, seconds: 13}
    - {do: budget, minAvailable: 7, seconds: 2}
    - {do: dependency, seconds: 2}
    - {do: kill, pod: 0, seconds: 3}
    - {do: leader, podsLateMs: 4000, delaySeconds: 2, isCaughtUp: false, seconds: 4}
    - {do: wait, seconds: 9}
    - {do: edit, seconds: 23}
    - {do: quota, seconds: 22}
    - {do: renew, seconds: 19}
    - {do: dependency, seconds: 15}
    - {do: dependency, seconds: 8}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 95%
    replicas: 6
    endsAlone: true
    minReadyMs: 7000
    clockOffsetMs: 344
    nodesAheadMs: 6606
    serverAheadMs: -5526
    hasSecret: true
    startsInMs: 3000
  events:
    - {do: quota, seconds: 4}
    - {do: back, seconds: 16}
    - {do: kill, pod: 0, seconds: 11}
    - {do: wait, seconds: 17}
    - {do: quota, seconds: 25}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 33%, seconds: 16}
    - {do: slow, seconds: 4}
    - {do: dependency, seconds: 5}
    - {do: rubbish, seconds: 8}
    - {do: slow, seconds: 8}
    - {do: rubbish, seconds: 24}
    - {do: renew, seconds: 1}
    - {do: freeze, seconds: 10}
    - {do: webhook, seconds: 16}
    - {do: quota, seconds: 13}
    - {do: budget, minAvailable: 7, seconds: 2}
    - {do: dependency, seconds: 2}
    - {do: kill, pod: 0, seconds: 3}
    - {do: leader, podsLateMs: 4000, delaySeconds: 2, isCaughtUp: false, seconds: 4}
    - {do: wait, seconds: 9}
    - {do: edit, seconds: 23}
    - {do: quota, seconds: 22}
    - {do: renew, seconds: 19}
    - {do: dependency, seconds: 15}
    - {do: dependency, seconds: 8}

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: [100%]
    maxUnavailable: 95%
    replicas: 6
    endsAlone: true
    minReadyMs: 7000
    clockOffsetMs: 344
    nodesAheadMs: 6606
    serverAheadMs: -5526
    hasSecret: true
    onFailure: Rollback
    gate: answers
    startsInMs: 3000
    lastGateResult: fail
  events:
    - {do: edit, seconds: 12, action at 1s: retry, action at 11s: undo, undo to at 11s: 0}
    - {do: edit, seconds: 4}
    - {do: back, seconds: 16}
    - {do: wait, seconds: 6}
    - {do: wait, seconds: 5, action at 4s: promote}
    - {do: edit, seconds: 11, action at 7s: resume}
    - {do: edit, seconds: 23, action at 1s: abort, gate at 12s: pass}
    - {do: edit, seconds: 17, gate at 4s: pass, action at 5s: pause, gate at 5s: no answer}
    - {do: wait, seconds: 11}
    - {
        do: wait,
        seconds: 21,
        action at 1s: promote fully,
        action at 7s: promote fully,
        action at 13s: pause
      }
    - {do: slow, seconds: 9, action at 2s: resume, action at 5s: approve}
    - {do: renew, seconds: 5}
    - {do: slow, seconds: 15, action at 9s: undo, undo to at 9s: 0}
    - {do: edit, seconds: 5}
    - {do: wait, seconds: 17, action at 9s: undo, undo to at 9s: 0, gate at 9s: pass}
    - {do: die, isCaughtUp: false, seconds: 4, gate at 0s: no answer}
    - {do: wait, seconds: 8}
    - {do: wait, seconds: 18, gate at 1s: pass, gate at 4s: pass}
    - {do: wait, seconds: 24, gate at 14s: pass}
    - {do: renew, seconds: 1}
    - {do: wait, seconds: 20, action at 19s: resume}
    - {do: webhook, seconds: 10}
    - {do: edit, seconds: 16}
    - {do: edit, seconds: 11, action at 0s: pause, action at 2s: resume, action at 5s: approve}
    - {do: edit, seconds: 13}
