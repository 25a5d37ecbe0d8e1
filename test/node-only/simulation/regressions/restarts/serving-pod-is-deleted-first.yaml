# A detached pod that served was deleted before two that did not.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 5%
    replicas: 6
    endsAlone: true
    clockOffsetMs: 19
    serverAheadMs: -27306
    hasSecret: true
    startsInMs: 7000
  events:
    - {do: die, isCaughtUp: false, seconds: 18}
    - {do: budget, minAvailable: 5, seconds: 15}
    - {do: webhook, seconds: 11}
    - {do: renew, seconds: 17}
    - {do: node, seconds: 22}
    - {do: back, seconds: 7}
    - {do: autoscaler, seconds: 11, add at 5s: 1, add at 10s: -1}
    - {do: bad, seconds: 21, add at 10s: 1, add at 20s: -1}
    - {do: wait, seconds: 15, add at 5s: -1, add at 10s: -1}
    - {do: dependency, seconds: 7, add at 0s: -1, add at 5s: 1}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 98%, seconds: 3, add at 0s: -1}
    - {do: bad, seconds: 18, add at 0s: 1, add at 5s: 1, add at 15s: 1}
    - {do: back, seconds: 3, add at 0s: -1}
    - {do: autoscaler, seconds: 1}
    - {do: scale, replicas: 1, seconds: 22}
    - {do: wait, seconds: 14}
    - {do: wait, seconds: 15}
    - {do: budget, seconds: 11}
    - {do: bad, seconds: 20}
    - {do: scale, replicas: 3, seconds: 15}
    - {do: wait, seconds: 9}
    - {do: dependency, seconds: 23}
    - {do: renew, seconds: 17}
    - {do: node, seconds: 6}
    - {do: rubbish, seconds: 2}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 5%
    replicas: 6
    unavailable: 1
    endsAlone: false
    minReadyMs: 16000
    clockOffsetMs: 482
    nodesAheadMs: -16130
    hasSecret: true
    startsInMs: 6000
  events:
    - {do: budget, minAvailable: 5, seconds: 15}
    - {do: webhook, seconds: 11}
    - {do: renew, seconds: 17}
    - {do: node, seconds: 22}
    - {do: back, seconds: 7}
    - {do: autoscaler, seconds: 11, add at 5s: 1, add at 10s: -1}
    - {do: bad, seconds: 21, add at 10s: 1, add at 20s: -1}
    - {do: wait, seconds: 15, add at 5s: -1, add at 10s: -1}
    - {do: dependency, seconds: 7, add at 0s: -1, add at 5s: 1}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 98%, seconds: 3, add at 0s: -1}
    - {do: bad, seconds: 18, add at 0s: 1, add at 5s: 1, add at 15s: 1}
    - {do: back, seconds: 3, add at 0s: -1}
    - {do: autoscaler, seconds: 1}
    - {do: scale, replicas: 1, seconds: 22}
    - {do: wait, seconds: 14}
    - {do: wait, seconds: 15}
    - {do: budget, seconds: 11}
    - {do: bad, seconds: 20}
    - {do: scale, replicas: 3, seconds: 15}
    - {do: wait, seconds: 9}
    - {do: dependency, seconds: 23}
    - {do: renew, seconds: 17}
    - {do: node, seconds: 6}
    - {do: rubbish, seconds: 2}
    - {do: kill, pod: 2, seconds: 7}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 5%
    replicas: 6
    endsAlone: true
    clockOffsetMs: 19
    serverAheadMs: -27306
    hasSecret: true
    startsInMs: 7000
  events:
    - {do: die, isCaughtUp: false, seconds: 18}
    - {do: budget, minAvailable: 5, seconds: 15}
    - {do: webhook, seconds: 11}
    - {do: renew, seconds: 17}
    - {do: node, seconds: 22}
    - {do: back, seconds: 7}
    - {do: autoscaler, seconds: 11, add at 5s: 1, add at 10s: -1}
    - {do: bad, seconds: 21, add at 10s: 1, add at 20s: -1}
    - {do: wait, seconds: 15, add at 5s: -1, add at 10s: -1}
    - {do: dependency, seconds: 7, add at 0s: -1, add at 5s: 1}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 98%, seconds: 3, add at 0s: -1}
    - {do: bad, seconds: 18, add at 0s: 1, add at 5s: 1, add at 15s: 1}
    - {do: back, seconds: 3, add at 0s: -1}
    - {do: autoscaler, seconds: 1}
    - {do: scale, replicas: 1, seconds: 22}
    - {do: wait, seconds: 14}
    - {do: wait, seconds: 15}
    - {do: budget, seconds: 11}
    - {do: bad, seconds: 20}
    - {do: scale, replicas: 3, seconds: 15}
    - {do: wait, seconds: 9}
    - {do: dependency, seconds: 23}
    - {do: renew, seconds: 17}
    - {do: node, seconds: 6}
    - {do: rubbish, seconds: 2}

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: []
    maxUnavailable: 5%
    replicas: 6
    endsAlone: true
    clockOffsetMs: 19
    serverAheadMs: -27306
    hasSecret: true
    onFailure: Rollback
    gate: answers
    startsInMs: 7000
    lastGateResult: pass
  events:
    - {
        do: die,
        isCaughtUp: false,
        seconds: 18,
        action at 0s: retry,
        gate at 1s: pass,
        action at 5s: undo,
        undo to at 5s: 0,
        gate at 6s: no answer
      }
    - {do: edit, seconds: 15, action at 8s: retry, gate at 8s: pass}
    - {do: renew, seconds: 15, action at 1s: retry, action at 12s: pause}
    - {do: wait, seconds: 10, gate at 2s: fail}
    - {do: wait, seconds: 11, action at 10s: retry}
    - {do: renew, seconds: 17}
    - {do: wait, seconds: 13, gate at 9s: fail}
    - {do: autoscaler, seconds: 5, add at 0s: -1}
    - {do: wait, seconds: 22, add at 10s: 1, add at 15s: -1, action at 15s: retry, add at 20s: -1}
    - {
        do: edit,
        seconds: 21,
        gate at 7s: pass,
        gate at 8s: pass,
        add at 10s: 1,
        action at 15s: abort,
        add at 20s: -1
      }
    - {do: wait, seconds: 15, add at 5s: -1, add at 10s: -1}
    - {do: dependency, seconds: 7, add at 0s: -1, gate at 4s: pass, add at 5s: 1}
    - {
        do: waves,
        waves: [25%, 100%],
        approvals: [100%],
        maxUnavailable: 98%,
        seconds: 3,
        add at 0s: -1,
        gate at 0s: no answer
      }
    - {do: bad, seconds: 18, add at 0s: 1, add at 5s: 1, add at 15s: 1}
    - {do: back, seconds: 3, add at 0s: -1}
    - {
        do: wait,
        seconds: 22,
        add at 0s: -1,
        add at 5s: -1,
        add at 10s: -1,
        add at 15s: 1,
        add at 20s: 1
      }
    - {do: wait, seconds: 14, add at 0s: 1, action at 1s: retry}
    - {do: webhook, seconds: 4, add at 0s: 1, gate at 3s: pass}
    - {do: scale, replicas: 3, seconds: 15, add at 0s: 1}
    - {
        do: wait,
        seconds: 16,
        gate at 0s: pass,
        action at 7s: promote fully,
        add at 10s: -1,
        add at 15s: 1
      }
    - {do: wait, seconds: 2, add at 0s: -1}
    - {do: wait, seconds: 7, gate at 0s: no answer, add at 5s: 1, gate at 6s: no answer}
    - {
        do: kill,
        pod: 0,
        seconds: 25,
        add at 0s: 1,
        action at 1s: retry,
        action at 2s: promote,
        gate at 6s: pass,
        gate at 9s: pass,
        add at 10s: 1,
        add at 15s: -1
      }
    - {
        do: wait,
        seconds: 19,
        add at 0s: 1,
        action at 2s: pause,
        action at 4s: approve,
        add at 5s: 1,
        action at 8s: resume,
        add at 10s: -1,
        gate at 11s: pass,
        action at 14s: resume,
        add at 15s: 1
      }
    - {
        do: wait,
        seconds: 19,
        add at 0s: 1,
        action at 9s: abort,
        add at 10s: -1,
        action at 11s: approve,
        add at 15s: 1
      }
