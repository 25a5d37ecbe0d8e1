# Stable is broken, and only a fix ends the rollback or the renewal.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 86%
    replicas: 2
    endsAlone: true
    minReadyMs: 16000
    clockOffsetMs: 741
    nodesAheadMs: 27880
    serverAheadMs: 29998
    hasSecret: false
    startsInMs: 2000
  events:
    - {do: scale, replicas: 1, seconds: 20}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 58%, seconds: 25}
    - {do: rubbish, seconds: 25}
    - {do: dependency, seconds: 18}
    - {do: node, seconds: 8}
    - {do: edit, seconds: 17}
    - {do: waves, waves: [100%], maxUnavailable: 13%, seconds: 7}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 32%, seconds: 15}
    - {do: edit, seconds: 6}
    - {do: scale, replicas: 6, seconds: 6}
    - {do: quota, seconds: 10}
    - {do: wait, seconds: 11}
    - {do: scale, replicas: 7, seconds: 4}
    - {do: webhook, seconds: 19}
    - {do: leader, podsLateMs: 0, delaySeconds: 2, isCaughtUp: false, seconds: 9}
    - {do: back, seconds: 12}
    - {do: bad, seconds: 5}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 7%, seconds: 25}
    - {do: back, seconds: 22}
    - {do: scale, replicas: 3, seconds: 17}
    - {do: quota, seconds: 4}
    - {do: applied again, seconds: 8}
    - {do: node, seconds: 14}
    - {do: scale, replicas: 8, seconds: 16}
    - {do: scale, replicas: 5, seconds: 15}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 86%
    replicas: 2
    unavailable: 1
    endsAlone: true
    clockOffsetMs: 741
    nodesAheadMs: 27880
    serverAheadMs: 29998
    hasSecret: false
    startsInMs: 2000
  events:
    - {do: scale, replicas: 1, seconds: 20}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 58%, seconds: 25}
    - {do: rubbish, seconds: 25}
    - {do: dependency, seconds: 18}
    - {do: node, seconds: 8}
    - {do: edit, seconds: 17}
    - {do: waves, waves: [100%], maxUnavailable: 13%, seconds: 7}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 32%, seconds: 15}
    - {do: edit, seconds: 6}
    - {do: scale, replicas: 6, seconds: 6}
    - {do: quota, seconds: 10}
    - {do: wait, seconds: 11}
    - {do: scale, replicas: 7, seconds: 4}
    - {do: webhook, seconds: 19}
    - {do: leader, podsLateMs: 0, delaySeconds: 2, isCaughtUp: false, seconds: 9}
    - {do: back, seconds: 12}
    - {do: bad, seconds: 5}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 7%, seconds: 25}
    - {do: back, seconds: 22}
    - {do: scale, replicas: 3, seconds: 17}
    - {do: quota, seconds: 4}
    - {do: applied again, seconds: 8}
    - {do: node, seconds: 14}
    - {do: scale, replicas: 8, seconds: 16}
    - {do: scale, replicas: 5, seconds: 15}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 86%
    replicas: 2
    endsAlone: true
    minReadyMs: 16000
    clockOffsetMs: 741
    nodesAheadMs: 27880
    serverAheadMs: 29998
    hasSecret: false
    startsInMs: 2000
  events:
    - {do: scale, replicas: 1, seconds: 20}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 58%, seconds: 25}
    - {do: rubbish, seconds: 25}
    - {do: dependency, seconds: 18}
    - {do: node, seconds: 8}
    - {do: edit, seconds: 17}
    - {do: waves, waves: [100%], maxUnavailable: 13%, seconds: 7}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 32%, seconds: 15}
    - {do: edit, seconds: 6}
    - {do: scale, replicas: 6, seconds: 6}
    - {do: quota, seconds: 10}
    - {do: wait, seconds: 11}
    - {do: scale, replicas: 7, seconds: 4}
    - {do: webhook, seconds: 19}
    - {do: leader, podsLateMs: 0, delaySeconds: 2, isCaughtUp: false, seconds: 9}
    - {do: back, seconds: 12}
    - {do: bad, seconds: 5}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 7%, seconds: 25}
    - {do: back, seconds: 22}
    - {do: scale, replicas: 3, seconds: 17}
    - {do: quota, seconds: 4}
    - {do: applied again, seconds: 8}
    - {do: node, seconds: 14}
    - {do: scale, replicas: 8, seconds: 16}
    - {do: scale, replicas: 5, seconds: 15}

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: []
    maxUnavailable: 86%
    replicas: 2
    endsAlone: true
    minReadyMs: 16000
    clockOffsetMs: 741
    nodesAheadMs: 27880
    serverAheadMs: 29998
    hasSecret: false
    onFailure: Rollback
    gate: job
    startsInMs: 2000
    lastGateResult: fail
  events:
    - {do: edit, seconds: 8}
    - {do: back, seconds: 20, gate at 4s: pass}
    - {
        do: waves,
        waves: [25%, 100%],
        approvals: [100%],
        maxUnavailable: 58%,
        seconds: 25,
        gate at 12s: pass
      }
    - {do: wait, seconds: 18, action at 4s: resume}
    - {do: wait, seconds: 15}
    - {do: rubbish, seconds: 12}
    - {do: scale, replicas: 0, seconds: 17}
    - {do: edit, seconds: 20, action at 10s: resume}
    - {do: wait, seconds: 19, action at 9s: undo, undo to at 9s: 0}
    - {do: slow, seconds: 7, action at 5s: resume}
    - {do: waves, waves: [1, 2, 3, 100%], approvals: [1], maxUnavailable: 32%, seconds: 15}
    - {do: edit, seconds: 6, action at 2s: resume}
    - {do: scale, replicas: 6, seconds: 6}
    - {do: wait, seconds: 12}
    - {
        do: leader,
        podsLateMs: 0,
        delaySeconds: 2,
        action at 1s: approve,
        isCaughtUp: false,
        seconds: 23,
        action at 9s: retry
      }
    - {do: wait, seconds: 11, action at 4s: pause}
    - {do: scale, replicas: 7, seconds: 4}
    - {do: webhook, seconds: 19}
    - {do: wait, seconds: 9, action at 6s: retry}
    - {do: die, isCaughtUp: true, seconds: 5}
    - {do: wait, seconds: 12}
    - {do: bad, seconds: 5, gate at 3s: no answer, action at 4s: resume}
    - {do: wait, seconds: 21, action at 4s: resume, gate at 11s: pass, action at 14s: promote}
    - {do: autoscaler, seconds: 2, add at 0s: 1, action at 1s: approve, gate at 1s: pass}
    - {
        do: back,
        seconds: 22,
        add at 0s: -1,
        action at 4s: approve,
        action at 5s: abort,
        add at 20s: -1
      }
