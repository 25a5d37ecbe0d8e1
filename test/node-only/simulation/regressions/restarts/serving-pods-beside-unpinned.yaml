# Detached pods that served were deleted while most pods failed without a pin.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 72%
    replicas: 3
    endsAlone: false
    clockOffsetMs: 173
    serverAheadMs: -4126
    hasSecret: true
    startsInMs: 1000
  events:
    - {do: edit, seconds: 11}
    - {do: applied again, seconds: 15}
    - {do: rubbish, seconds: 23}
    - {do: kill, pod: 3, seconds: 19}
    - {do: webhook, seconds: 25}
    - {do: dependency, seconds: 24}
    - {do: dependency, seconds: 14}
    - {do: applied again, seconds: 13}
    - {do: renew, seconds: 12}
    - {do: autoscaler, seconds: 5, add at 0s: -1}
    - {do: wait, seconds: 19, add at 0s: -1, add at 5s: 1, add at 10s: 1, add at 15s: 1}
    - {do: kill, pod: 0, seconds: 25, add at 0s: -1, add at 10s: 1, add at 15s: 1}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 43%, seconds: 7}
    - {do: budget, minAvailable: 7, seconds: 19, add at 0s: 1, add at 5s: 1, add at 15s: 1}
    - {do: back, seconds: 10, add at 5s: -1}
    - {do: edit, seconds: 24, add at 10s: 1, add at 15s: 1, add at 20s: 1}
    - {do: bad, seconds: 16, add at 10s: 1}
    - {do: webhook, seconds: 5, add at 0s: -1}
    - {do: bad, seconds: 6, add at 0s: 1, add at 5s: 1}
    - {do: slow, seconds: 21, add at 0s: 1, add at 5s: -1, add at 10s: -1}
    - {do: node, seconds: 19, add at 5s: 1, add at 10s: -1}
    - {do: rubbish, seconds: 9, add at 0s: 1, add at 5s: -1}
    - {do: dependency, seconds: 11, add at 0s: -1, add at 5s: 1, add at 10s: -1}
    - {do: dependency, seconds: 23, add at 0s: -1, add at 10s: -1}
    - {do: edit, seconds: 11, add at 5s: -1}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 72%
    replicas: 3
    unavailable: 4
    endsAlone: false
    minReadyMs: 13000
    clockOffsetMs: 491
    nodesAheadMs: -25581
    serverAheadMs: -28510
    hasSecret: true
    startsInMs: 6000
  events:
    - {do: budget, minAvailable: 6, seconds: 23}
    - {do: kill, pod: 2, seconds: 19}
    - {do: webhook, seconds: 25}
    - {do: dependency, seconds: 24}
    - {do: dependency, seconds: 14}
    - {do: applied again, seconds: 13}
    - {do: renew, seconds: 12}
    - {do: autoscaler, seconds: 5, add at 0s: -1}
    - {do: wait, seconds: 19, add at 0s: -1, add at 5s: 1, add at 10s: 1, add at 15s: 1}
    - {do: kill, pod: 0, seconds: 25, add at 0s: -1, add at 10s: 1, add at 15s: 1}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 43%, seconds: 7}
    - {do: budget, seconds: 21, add at 0s: 1, add at 5s: 1, add at 10s: 1, add at 20s: 1}
    - {do: back, seconds: 10, add at 5s: -1}
    - {do: edit, seconds: 24, add at 10s: 1, add at 15s: 1, add at 20s: 1}
    - {do: bad, seconds: 16, add at 10s: 1}
    - {do: webhook, seconds: 5, add at 0s: -1}
    - {do: bad, seconds: 6, add at 0s: 1, add at 5s: 1}
    - {do: slow, seconds: 21, add at 0s: 1, add at 5s: -1, add at 10s: -1}
    - {do: node, seconds: 19, add at 5s: 1, add at 10s: -1}
    - {do: rubbish, seconds: 9, add at 0s: 1, add at 5s: -1}
    - {do: dependency, seconds: 11, add at 0s: -1, add at 5s: 1, add at 10s: -1}
    - {do: dependency, seconds: 23, add at 0s: -1, add at 10s: -1}
    - {do: edit, seconds: 11, add at 5s: -1}
    - {do: back, seconds: 15, add at 0s: 1, add at 10s: 1}
    - {do: slow, seconds: 11, add at 5s: 1, add at 10s: 1}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 72%
    replicas: 3
    endsAlone: false
    clockOffsetMs: 173
    serverAheadMs: -4126
    hasSecret: true
    startsInMs: 1000
  events:
    - {do: edit, seconds: 11}
    - {do: applied again, seconds: 15}
    - {do: rubbish, seconds: 23}
    - {do: kill, pod: 2, seconds: 19}
    - {do: webhook, seconds: 25}
    - {do: dependency, seconds: 24}
    - {do: dependency, seconds: 14}
    - {do: applied again, seconds: 13}
    - {do: renew, seconds: 12}
    - {do: autoscaler, seconds: 5, add at 0s: -1}
    - {do: wait, seconds: 19, add at 0s: -1, add at 5s: 1, add at 10s: 1, add at 15s: 1}
    - {do: kill, pod: 0, seconds: 25, add at 0s: -1, add at 10s: 1, add at 15s: 1}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 43%, seconds: 7}
    - {do: budget, minAvailable: 7, seconds: 19, add at 0s: 1, add at 5s: 1, add at 15s: 1}
    - {do: back, seconds: 10, add at 5s: -1}
    - {do: edit, seconds: 24, add at 10s: 1, add at 15s: 1, add at 20s: 1}
    - {do: bad, seconds: 16, add at 10s: 1}
    - {do: webhook, seconds: 5, add at 0s: -1}
    - {do: bad, seconds: 6, add at 0s: 1, add at 5s: 1}
    - {do: slow, seconds: 21, add at 0s: 1, add at 5s: -1, add at 10s: -1}
    - {do: node, seconds: 19, add at 5s: 1, add at 10s: -1}
    - {do: rubbish, seconds: 9, add at 0s: 1, add at 5s: -1}
    - {do: dependency, seconds: 11, add at 0s: -1, add at 5s: 1, add at 10s: -1}
    - {do: dependency, seconds: 23, add at 0s: -1, add at 10s: -1}
    - {do: edit, seconds: 11, add at 5s: -1}

with actions:
  settings:
    kind: StatefulSet
    waves: [1, 50%, 100%]
    approvals: [1]
    maxUnavailable: 72%
    replicas: 3
    endsAlone: false
    clockOffsetMs: 173
    serverAheadMs: -4126
    hasSecret: true
    onFailure: Rollback
    gate: answers
    startsInMs: 1000
    lastGateResult: fail
  events:
    - {do: wait, seconds: 1}
    - {do: wait, seconds: 11}
    - {do: wait, seconds: 18, gate at 2s: no answer}
    - {do: wait, seconds: 15}
    - {do: rubbish, seconds: 23}
    - {do: wait, seconds: 6}
    - {
        do: wait,
        seconds: 19,
        gate at 1s: pass,
        gate at 4s: no answer,
        action at 17s: undo,
        undo to at 17s: 0
      }
    - {do: webhook, seconds: 25, gate at 20s: pass}
    - {do: edit, seconds: 14}
    - {do: wait, seconds: 14, action at 4s: resume, gate at 10s: no answer, action at 12s: abort}
    - {do: edit, seconds: 14}
    - {do: edit, seconds: 19, action at 2s: resume, action at 15s: resume, action at 18s: approve}
    - {do: node, seconds: 16}
    - {do: wait, seconds: 12, action at 0s: promote fully}
    - {do: wait, seconds: 22, action at 15s: abort, gate at 18s: fail}
    - {do: edit, seconds: 5}
    - {do: wait, seconds: 4}
    - {
        do: edit,
        seconds: 25,
        action at 1s: retry,
        action at 8s: resume,
        action at 13s: undo,
        undo to at 13s: 0
      }
    - {do: wait, seconds: 19}
    - {do: edit, seconds: 1}
    - {do: waves, waves: [100%], approvals: [], maxUnavailable: 78%, seconds: 7}
    - {do: kill, pod: 2, seconds: 5}
    - {do: wait, seconds: 12, gate at 11s: pass}
    - {do: wait, seconds: 22}
    - {
        do: wait,
        seconds: 15,
        action at 2s: resume,
        action at 4s: retry,
        action at 9s: promote fully,
        action at 12s: approve
      }
