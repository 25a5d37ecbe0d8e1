# A StatefulSet grows to 20 slow pods.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 54%
    replicas: 8
    endsAlone: false
    clockOffsetMs: 245
    nodesAheadMs: 28888
    serverAheadMs: -6047
    hasSecret: true
    startsInMs: 0
  events:
    - {do: rubbish, seconds: 6}
    - {do: freeze, seconds: 21}
    - {do: bad, seconds: 21}
    - {do: back, seconds: 24}
    - {do: rubbish, seconds: 9}
    - {do: autoscaler, seconds: 2}
    - {do: node, seconds: 14, add at 0s: 1, add at 5s: 1}
    - {do: edit, seconds: 15, add at 10s: 1}
    - {do: slow, seconds: 5, add at 0s: -1}
    - {do: die, isCaughtUp: true, seconds: 1}
    - {do: back, seconds: 1, add at 0s: 1}
    - {do: quota, seconds: 17, add at 0s: 1, add at 15s: 1}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 53%, seconds: 11, add at 0s: 1}
    - {do: bad, seconds: 13, add at 0s: 1, add at 5s: -1, add at 10s: 1}
    - {do: wait, seconds: 4, add at 0s: -1}
    - {do: renew, seconds: 14, add at 0s: 1, add at 5s: -1}
    - {do: wait, seconds: 7, add at 0s: 1, add at 5s: 1}
    - {do: wait, seconds: 1, add at 0s: -1}
    - {do: node, seconds: 4, add at 0s: 1}
    - {do: webhook, seconds: 19, add at 0s: -1, add at 5s: -1, add at 10s: -1}
    - {do: edit, seconds: 23, add at 0s: -1, add at 10s: 1}
    - {do: freeze, seconds: 16, add at 5s: 1, add at 15s: 1}
    - {do: freeze, seconds: 6, add at 0s: 1, add at 5s: 1}
    - {do: slow, seconds: 15, add at 5s: 1}
    - {do: edit, seconds: 8, add at 0s: 1, add at 5s: 1}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 54%
    replicas: 8
    unavailable: 3
    endsAlone: false
    minReadyMs: 7000
    clockOffsetMs: 981
    nodesAheadMs: -6047
    serverAheadMs: -29390
    hasSecret: false
    startsInMs: 2000
  events:
    - {do: freeze, seconds: 21}
    - {do: bad, seconds: 21}
    - {do: back, seconds: 24}
    - {do: rubbish, seconds: 9}
    - {do: autoscaler, seconds: 2}
    - {do: node, seconds: 14, add at 0s: 1, add at 5s: 1}
    - {do: edit, seconds: 15, add at 10s: 1}
    - {do: slow, seconds: 5, add at 0s: -1}
    - {do: die, isCaughtUp: true, seconds: 1}
    - {do: back, seconds: 1, add at 0s: 1}
    - {do: quota, seconds: 17, add at 0s: 1, add at 15s: 1}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 53%, seconds: 11, add at 0s: 1}
    - {do: bad, seconds: 13, add at 0s: 1, add at 5s: -1, add at 10s: 1}
    - {do: wait, seconds: 4, add at 0s: -1}
    - {do: renew, seconds: 14, add at 0s: 1, add at 5s: -1}
    - {do: wait, seconds: 7, add at 0s: 1, add at 5s: 1}
    - {do: wait, seconds: 1, add at 0s: -1}
    - {do: node, seconds: 4, add at 0s: 1}
    - {do: webhook, seconds: 19, add at 0s: -1, add at 5s: -1, add at 10s: -1}
    - {do: edit, seconds: 23, add at 0s: -1, add at 10s: 1}
    - {do: freeze, seconds: 16, add at 5s: 1, add at 15s: 1}
    - {do: freeze, seconds: 6, add at 0s: 1, add at 5s: 1}
    - {do: slow, seconds: 15, add at 5s: 1}
    - {do: edit, seconds: 8, add at 0s: 1, add at 5s: 1}
    - {do: wait, seconds: 9, add at 5s: 1}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 54%
    replicas: 8
    endsAlone: false
    clockOffsetMs: 245
    nodesAheadMs: 28888
    serverAheadMs: -6047
    hasSecret: true
    startsInMs: 0
  events:
    - {do: rubbish, seconds: 6}
    - {do: freeze, seconds: 21}
    - {do: bad, seconds: 21}
    - {do: back, seconds: 24}
    - {do: rubbish, seconds: 9}
    - {do: autoscaler, seconds: 2}
    - {do: node, seconds: 14, add at 0s: 1, add at 5s: 1}
    - {do: edit, seconds: 15, add at 10s: 1}
    - {do: slow, seconds: 5, add at 0s: -1}
    - {do: die, isCaughtUp: true, seconds: 1}
    - {do: back, seconds: 1, add at 0s: 1}
    - {do: quota, seconds: 17, add at 0s: 1, add at 15s: 1}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 53%, seconds: 11, add at 0s: 1}
    - {do: bad, seconds: 13, add at 0s: 1, add at 5s: -1, add at 10s: 1}
    - {do: wait, seconds: 4, add at 0s: -1}
    - {do: renew, seconds: 14, add at 0s: 1, add at 5s: -1}
    - {do: wait, seconds: 7, add at 0s: 1, add at 5s: 1}
    - {do: wait, seconds: 1, add at 0s: -1}
    - {do: node, seconds: 4, add at 0s: 1}
    - {do: webhook, seconds: 19, add at 0s: -1, add at 5s: -1, add at 10s: -1}
    - {do: edit, seconds: 23, add at 0s: -1, add at 10s: 1}
    - {do: freeze, seconds: 16, add at 5s: 1, add at 15s: 1}
    - {do: freeze, seconds: 6, add at 0s: 1, add at 5s: 1}
    - {do: slow, seconds: 15, add at 5s: 1}
    - {do: edit, seconds: 8, add at 0s: 1, add at 5s: 1}

with actions:
  settings:
    kind: Deployment without a surge
    waves: [1, 50%, 100%]
    approvals: [1, 50%]
    maxUnavailable: 54%
    replicas: 8
    unavailable: 3
    endsAlone: false
    minReadyMs: 7000
    clockOffsetMs: 981
    nodesAheadMs: -6047
    serverAheadMs: -29390
    hasSecret: false
    onFailure: Rollback
    gate: errors
    startsInMs: 2000
    lastGateResult: pass
  events:
    - {do: edit, seconds: 19, action at 14s: resume}
    - {
        do: edit,
        seconds: 21,
        action at 0s: pause,
        gate at 2s: pass,
        action at 3s: promote fully,
        action at 6s: resume,
        action at 13s: pause
      }
    - {do: wait, seconds: 3, gate at 0s: no answer}
    - {do: edit, seconds: 21, action at 3s: resume, action at 6s: approve, gate at 13s: pass}
    - {do: edit, seconds: 5}
    - {do: wait, seconds: 24, action at 0s: approve, gate at 6s: no answer}
    - {do: rubbish, seconds: 9, gate at 5s: no answer}
    - {do: wait, seconds: 22, action at 4s: abort, action at 8s: approve}
    - {do: edit, seconds: 13, action at 4s: approve, gate at 6s: no answer}
    - {do: edit, seconds: 12}
    - {do: dependency, seconds: 20, action at 9s: undo, undo to at 9s: 0, gate at 19s: pass}
    - {do: wait, seconds: 15}
    - {do: edit, seconds: 15, action at 10s: undo, undo to at 10s: 0}
    - {do: dependency, seconds: 13, gate at 10s: pass}
    - {do: edit, seconds: 24, gate at 4s: pass, action at 12s: approve}
    - {do: slow, seconds: 5}
    - {do: bad, seconds: 8, gate at 2s: pass, action at 6s: approve}
    - {do: wait, seconds: 1}
    - {do: wait, seconds: 15, action at 4s: pause}
    - {do: back, seconds: 1}
    - {do: edit, seconds: 23, gate at 1s: no answer, action at 15s: pause}
    - {do: quota, seconds: 17, gate at 8s: fail, action at 11s: pause}
    - {do: wait, seconds: 19, action at 16s: promote}
    - {do: wait, seconds: 15, gate at 0s: pass, action at 12s: promote fully}
    - {do: edit, seconds: 16}
