# Three rollouts and three rollbacks of slow pods.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 61%
    replicas: 3
    endsAlone: false
    minReadyMs: 15000
    clockOffsetMs: 396
    nodesAheadMs: 18358
    hasSecret: true
    startsInMs: 8000
  events:
    - {do: wait, seconds: 25}
    - {do: renew, seconds: 20}
    - {do: renew, seconds: 14}
    - {do: freeze, seconds: 11}
    - {do: back, seconds: 12}
    - {do: edit, seconds: 8}
    - {do: scale, replicas: 7, seconds: 4}
    - {do: wait, seconds: 25}
    - {do: quota, seconds: 5}
    - {do: waves, waves: [100%], maxUnavailable: 41%, seconds: 6}
    - {do: rubbish, seconds: 20}
    - {do: slow, seconds: 2}
    - {do: wait, seconds: 5}
    - {do: wait, seconds: 21}
    - {do: die, isCaughtUp: false, seconds: 25}
    - {do: rubbish, seconds: 24}
    - {do: edit, seconds: 15}
    - {do: freeze, seconds: 4}
    - {do: back, seconds: 24}
    - {do: back, seconds: 12}
    - {do: back, seconds: 22}
    - {do: autoscaler, seconds: 5, add at 0s: -1}
    - {do: quota, seconds: 24, add at 0s: -1, add at 5s: -1, add at 20s: 1}
    - {do: edit, seconds: 22, add at 0s: -1, add at 20s: 1}
    - {do: dependency, seconds: 18, add at 0s: 1, add at 5s: 1, add at 10s: 1}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 61%
    replicas: 3
    unavailable: 4
    endsAlone: true
    clockOffsetMs: 396
    nodesAheadMs: 18358
    hasSecret: true
    startsInMs: 8000
  events:
    - {do: wait, seconds: 25}
    - {do: renew, seconds: 20}
    - {do: renew, seconds: 14}
    - {do: freeze, seconds: 11}
    - {do: back, seconds: 12}
    - {do: edit, seconds: 8}
    - {do: scale, replicas: 7, seconds: 4}
    - {do: wait, seconds: 25}
    - {do: quota, seconds: 5}
    - {do: waves, waves: [100%], maxUnavailable: 41%, seconds: 6}
    - {do: rubbish, seconds: 20}
    - {do: slow, seconds: 2}
    - {do: wait, seconds: 5}
    - {do: wait, seconds: 21}
    - {do: die, isCaughtUp: false, seconds: 25}
    - {do: rubbish, seconds: 24}
    - {do: edit, seconds: 15}
    - {do: freeze, seconds: 4}
    - {do: back, seconds: 24}
    - {do: back, seconds: 12}
    - {do: back, seconds: 22}
    - {do: autoscaler, seconds: 5, add at 0s: -1}
    - {do: quota, seconds: 24, add at 0s: -1, add at 5s: -1, add at 20s: 1}
    - {do: edit, seconds: 22, add at 0s: -1, add at 20s: 1}
    - {do: dependency, seconds: 18, add at 0s: 1, add at 5s: 1, add at 10s: 1}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 61%
    replicas: 3
    endsAlone: false
    minReadyMs: 15000
    clockOffsetMs: 396
    nodesAheadMs: 18358
    hasSecret: true
    startsInMs: 8000
  events:
    - {do: wait, seconds: 25}
    - {do: renew, seconds: 20}
    - {do: renew, seconds: 14}
    - {do: freeze, seconds: 11}
    - {do: back, seconds: 12}
    - {do: edit, seconds: 8}
    - {do: scale, replicas: 7, seconds: 4}
    - {do: wait, seconds: 25}
    - {do: quota, seconds: 5}
    - {do: waves, waves: [100%], maxUnavailable: 41%, seconds: 6}
    - {do: rubbish, seconds: 20}
    - {do: slow, seconds: 2}
    - {do: wait, seconds: 5}
    - {do: wait, seconds: 21}
    - {do: die, isCaughtUp: false, seconds: 25}
    - {do: rubbish, seconds: 24}
    - {do: edit, seconds: 15}
    - {do: freeze, seconds: 4}
    - {do: back, seconds: 24}
    - {do: back, seconds: 12}
    - {do: back, seconds: 22}
    - {do: autoscaler, seconds: 5, add at 0s: -1}
    - {do: quota, seconds: 24, add at 0s: -1, add at 5s: -1, add at 20s: 1}
    - {do: edit, seconds: 22, add at 0s: -1, add at 20s: 1}
    - {do: dependency, seconds: 18, add at 0s: 1, add at 5s: 1, add at 10s: 1}

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: [50%]
    maxUnavailable: 61%
    replicas: 3
    endsAlone: false
    minReadyMs: 15000
    clockOffsetMs: 396
    nodesAheadMs: 18358
    hasSecret: true
    onFailure: Rollback
    gate: errors
    startsInMs: 8000
    lastGateResult: fail
  events:
    - {do: edit, seconds: 23}
    - {do: wait, seconds: 16, gate at 10s: pass, action at 13s: approve}
    - {do: wait, seconds: 20, action at 1s: promote, action at 2s: resume}
    - {do: renew, seconds: 14, action at 0s: undo, undo to at 0s: 0, gate at 4s: no answer}
    - {do: wait, seconds: 20, action at 9s: retry, gate at 15s: fail}
    - {do: wait, seconds: 11}
    - {do: wait, seconds: 5, action at 0s: promote, action at 1s: resume}
    - {do: quota, seconds: 1, gate at 0s: no answer}
    - {do: wait, seconds: 8, gate at 3s: no answer, gate at 4s: no answer}
    - {do: scale, replicas: 7, seconds: 4, action at 1s: approve}
    - {do: wait, seconds: 25, action at 12s: undo, undo to at 12s: 0}
    - {do: quota, seconds: 5}
    - {do: waves, waves: [100%], approvals: [], maxUnavailable: 41%, seconds: 6}
    - {do: rubbish, seconds: 20, gate at 15s: fail, action at 18s: resume}
    - {do: edit, seconds: 4}
    - {do: wait, seconds: 2}
    - {do: wait, seconds: 5, action at 1s: resume}
    - {
        do: edit,
        seconds: 25,
        action at 0s: resume,
        action at 3s: pause,
        gate at 13s: pass,
        gate at 24s: no answer
      }
    - {do: wait, seconds: 21, gate at 6s: pass}
    - {do: wait, seconds: 8}
    - {do: wait, seconds: 18, gate at 2s: pass, action at 9s: resume}
    - {do: edit, seconds: 24, action at 3s: retry, action at 23s: undo, undo to at 23s: 0}
    - {do: wait, seconds: 3}
    - {do: dependency, seconds: 20, gate at 2s: pass, action at 8s: retry, gate at 11s: no answer}
    - {do: wait, seconds: 4, action at 2s: approve}
