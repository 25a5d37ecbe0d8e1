# A stuck renewal and an edit superseded each other for ever.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 32%
    replicas: 5
    endsAlone: true
    minReadyMs: 17000
    clockOffsetMs: 260
    nodesAheadMs: -23419
    serverAheadMs: -8345
    hasSecret: true
    startsInMs: 8000
  events:
    - {do: autoscaler, seconds: 21, add at 10s: -1, add at 15s: 1}
    - {do: scale, replicas: 7, seconds: 16, add at 10s: 1, add at 15s: 1}
    - {do: wait, seconds: 17, add at 0s: 1, add at 5s: 1, add at 10s: -1}
    - {do: bad, seconds: 10, add at 0s: -1, add at 5s: 1}
    - {do: budget, minAvailable: 0, seconds: 2}
    - {do: renew, seconds: 4, add at 0s: 1}
    - {do: budget, seconds: 14, add at 0s: -1, add at 10s: 1}
    - {do: webhook, seconds: 13, add at 0s: -1, add at 5s: -1, add at 10s: 1}
    - {do: webhook, seconds: 9, add at 0s: -1, add at 5s: -1}
    - {do: rubbish, seconds: 6, add at 0s: 1, add at 5s: 1}
    - {do: bad, seconds: 11, add at 10s: 1}
    - {do: die, isCaughtUp: false, seconds: 12, add at 0s: 1, add at 10s: 1}
    - {do: wait, seconds: 25, add at 5s: 1, add at 10s: 1, add at 15s: 1, add at 20s: 1}
    - {do: rubbish, seconds: 5, add at 0s: 1}
    - {do: webhook, seconds: 22, add at 15s: 1, add at 20s: -1}
    - {do: slow, seconds: 25, add at 0s: 1, add at 15s: -1, add at 20s: -1}
    - {do: rubbish, seconds: 6, add at 5s: 1}
    - {
        do: waves,
        waves: [1, 2, 3, 100%],
        maxUnavailable: 49%,
        seconds: 7,
        add at 0s: 1,
        add at 5s: 1
      }
    - {do: renew, seconds: 11, add at 0s: 1}
    - {do: scale, replicas: 6, seconds: 4, add at 0s: 1}
    - {do: back, seconds: 17, add at 0s: -1, add at 15s: -1}
    - {do: edit, seconds: 5}
    - {do: wait, seconds: 10, add at 0s: 1, add at 5s: 1}
    - {do: freeze, seconds: 25, add at 5s: -1, add at 10s: 1, add at 15s: -1, add at 20s: -1}
    - {do: kill, pod: 1, seconds: 12, add at 0s: 1, add at 5s: 1, add at 10s: -1}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 32%
    replicas: 5
    unavailable: 2
    endsAlone: true
    clockOffsetMs: 260
    nodesAheadMs: -23419
    serverAheadMs: -8345
    hasSecret: true
    startsInMs: 8000
  events:
    - {do: autoscaler, seconds: 21, add at 10s: -1, add at 15s: 1}
    - {do: scale, replicas: 7, seconds: 16, add at 10s: 1, add at 15s: 1}
    - {do: wait, seconds: 17, add at 0s: 1, add at 5s: 1, add at 10s: -1}
    - {do: bad, seconds: 10, add at 0s: -1, add at 5s: 1}
    - {do: budget, minAvailable: 0, seconds: 2}
    - {do: renew, seconds: 4, add at 0s: 1}
    - {do: budget, seconds: 14, add at 0s: -1, add at 10s: 1}
    - {do: webhook, seconds: 13, add at 0s: -1, add at 5s: -1, add at 10s: 1}
    - {do: webhook, seconds: 9, add at 0s: -1, add at 5s: -1}
    - {do: rubbish, seconds: 6, add at 0s: 1, add at 5s: 1}
    - {do: bad, seconds: 11, add at 10s: 1}
    - {do: die, isCaughtUp: false, seconds: 12, add at 0s: 1, add at 10s: 1}
    - {do: wait, seconds: 25, add at 5s: 1, add at 10s: 1, add at 15s: 1, add at 20s: 1}
    - {do: rubbish, seconds: 5, add at 0s: 1}
    - {do: webhook, seconds: 22, add at 15s: 1, add at 20s: -1}
    - {do: slow, seconds: 25, add at 0s: 1, add at 15s: -1, add at 20s: -1}
    - {do: rubbish, seconds: 6, add at 5s: 1}
    - {
        do: waves,
        waves: [1, 2, 3, 100%],
        maxUnavailable: 49%,
        seconds: 7,
        add at 0s: 1,
        add at 5s: 1
      }
    - {do: renew, seconds: 11, add at 0s: 1}
    - {do: scale, replicas: 6, seconds: 4, add at 0s: 1}
    - {do: back, seconds: 17, add at 0s: -1, add at 15s: -1}
    - {do: edit, seconds: 5}
    - {do: wait, seconds: 10, add at 0s: 1, add at 5s: 1}
    - {do: freeze, seconds: 25, add at 5s: -1, add at 10s: 1, add at 15s: -1, add at 20s: -1}
    - {do: kill, pod: 1, seconds: 12, add at 0s: 1, add at 5s: 1, add at 10s: -1}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 32%
    replicas: 5
    endsAlone: true
    minReadyMs: 17000
    clockOffsetMs: 260
    nodesAheadMs: -23419
    serverAheadMs: -8345
    hasSecret: true
    startsInMs: 8000
  events:
    - {do: autoscaler, seconds: 21, add at 10s: -1, add at 15s: 1}
    - {do: scale, replicas: 7, seconds: 16, add at 10s: 1, add at 15s: 1}
    - {do: wait, seconds: 17, add at 0s: 1, add at 5s: 1, add at 10s: -1}
    - {do: bad, seconds: 10, add at 0s: -1, add at 5s: 1}
    - {do: budget, minAvailable: 0, seconds: 2}
    - {do: renew, seconds: 4, add at 0s: 1}
    - {do: budget, seconds: 14, add at 0s: -1, add at 10s: 1}
    - {do: webhook, seconds: 13, add at 0s: -1, add at 5s: -1, add at 10s: 1}
    - {do: webhook, seconds: 9, add at 0s: -1, add at 5s: -1}
    - {do: rubbish, seconds: 6, add at 0s: 1, add at 5s: 1}
    - {do: bad, seconds: 11, add at 10s: 1}
    - {do: die, isCaughtUp: false, seconds: 12, add at 0s: 1, add at 10s: 1}
    - {do: wait, seconds: 25, add at 5s: 1, add at 10s: 1, add at 15s: 1, add at 20s: 1}
    - {do: rubbish, seconds: 5, add at 0s: 1}
    - {do: webhook, seconds: 22, add at 15s: 1, add at 20s: -1}
    - {do: slow, seconds: 25, add at 0s: 1, add at 15s: -1, add at 20s: -1}
    - {do: rubbish, seconds: 6, add at 5s: 1}
    - {
        do: waves,
        waves: [1, 2, 3, 100%],
        maxUnavailable: 49%,
        seconds: 7,
        add at 0s: 1,
        add at 5s: 1
      }
    - {do: renew, seconds: 11, add at 0s: 1}
    - {do: scale, replicas: 6, seconds: 4, add at 0s: 1}
    - {do: back, seconds: 17, add at 0s: -1, add at 15s: -1}
    - {do: edit, seconds: 5}
    - {do: wait, seconds: 10, add at 0s: 1, add at 5s: 1}
    - {do: freeze, seconds: 25, add at 5s: -1, add at 10s: 1, add at 15s: -1, add at 20s: -1}
    - {do: kill, pod: 1, seconds: 12, add at 0s: 1, add at 5s: 1, add at 10s: -1}

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: [1]
    maxUnavailable: 32%
    replicas: 5
    endsAlone: true
    minReadyMs: 17000
    clockOffsetMs: 260
    nodesAheadMs: -23419
    serverAheadMs: -8345
    hasSecret: true
    onFailure: Rollback
    gate: errors
    startsInMs: 8000
    lastGateResult: pass
  events:
    - {do: autoscaler, seconds: 21, add at 10s: -1, add at 15s: 1}
    - {do: scale, replicas: 7, seconds: 16, add at 10s: 1, add at 15s: 1}
    - {do: edit, seconds: 23, add at 5s: 1, add at 10s: 1, add at 15s: -1, gate at 20s: fail}
    - {do: bad, seconds: 10, add at 0s: -1, add at 5s: 1}
    - {do: wait, seconds: 15, add at 0s: -1, add at 5s: -1}
    - {
        do: edit,
        seconds: 17,
        add at 0s: -1,
        add at 5s: 1,
        action at 6s: retry,
        action at 13s: retry
      }
    - {
        do: edit,
        seconds: 10,
        add at 0s: 1,
        action at 2s: pause,
        action at 4s: resume,
        action at 5s: approve,
        gate at 5s: pass
      }
    - {do: wait, seconds: 13, add at 0s: -1, add at 5s: -1, add at 10s: 1}
    - {do: wait, seconds: 10, add at 5s: -1}
    - {
        do: back,
        seconds: 17,
        add at 0s: -1,
        action at 1s: resume,
        add at 5s: 1,
        action at 6s: abort,
        add at 10s: 1,
        add at 15s: -1
      }
    - {do: edit, seconds: 11, action at 5s: retry, add at 10s: 1}
    - {do: die, isCaughtUp: false, seconds: 12, add at 0s: 1, action at 8s: approve, add at 10s: 1}
    - {
        do: wait,
        seconds: 25,
        add at 0s: 1,
        add at 10s: 1,
        add at 15s: 1,
        action at 17s: retry,
        add at 20s: 1,
        action at 21s: resume
      }
    - {
        do: edit,
        seconds: 21,
        add at 0s: 1,
        action at 2s: pause,
        add at 5s: -1,
        action at 6s: retry,
        add at 10s: 1,
        add at 20s: 1
      }
    - {do: wait, seconds: 11, action at 0s: undo, undo to at 0s: 0, add at 10s: 1}
    - {do: edit, seconds: 2, add at 0s: -1}
    - {
        do: edit,
        seconds: 25,
        add at 0s: 1,
        action at 5s: promote fully,
        action at 12s: undo,
        undo to at 12s: 0,
        add at 15s: -1,
        add at 20s: -1
      }
    - {do: rubbish, seconds: 6, add at 5s: 1}
    - {
        do: wait,
        seconds: 21,
        add at 0s: 1,
        action at 0s: resume,
        add at 10s: -1,
        add at 15s: 1,
        action at 15s: retry,
        action at 18s: approve,
        add at 20s: 1
      }
    - {do: renew, seconds: 11, add at 0s: 1, action at 2s: retry, action at 8s: resume}
    - {do: wait, seconds: 8, add at 0s: 1, add at 5s: -1}
    - {do: rubbish, seconds: 5}
    - {do: wait, seconds: 8, gate at 7s: no answer}
    - {do: bad, seconds: 1, add at 0s: -1}
    - {do: edit, seconds: 11, add at 0s: 1, action at 1s: retry, add at 10s: 1}
