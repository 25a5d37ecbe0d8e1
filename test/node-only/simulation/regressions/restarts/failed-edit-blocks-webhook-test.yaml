# The crashing pod of a failed edit blocked the test of the webhook.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 52%
    replicas: 1
    endsAlone: false
    minReadyMs: 11000
    clockOffsetMs: 255
    nodesAheadMs: 2621
    hasSecret: true
    startsInMs: 6000
  events:
    - {do: edit, seconds: 24}
    - {do: wait, seconds: 17}
    - {do: wait, seconds: 7}
    - {do: back, seconds: 17}
    - {do: edit, seconds: 18}
    - {do: autoscaler, seconds: 15, add at 0s: -1, add at 5s: -1, add at 10s: 1}
    - {do: kill, pod: 0, seconds: 11, add at 0s: -1}
    - {
        do: leader,
        podsLateMs: 0,
        delaySeconds: 1,
        isCaughtUp: true,
        seconds: 20,
        add at 1s: 1,
        add at 6s: 1,
        add at 11s: 1
      }
    - {do: wait, seconds: 25, add at 0s: -1, add at 5s: -1, add at 15s: 1}
    - {do: applied again, seconds: 6, add at 0s: -1, add at 5s: 1}
    - {do: budget, minAvailable: 3, seconds: 9, add at 5s: -1}
    - {do: edit, seconds: 2, add at 0s: 1}
    - {do: bad, seconds: 13, add at 5s: -1}
    - {do: quota, seconds: 19, add at 0s: 1, add at 5s: 1, add at 10s: 1, add at 15s: 1}
    - {do: webhook, seconds: 22, add at 0s: -1, add at 5s: -1, add at 10s: 1, add at 20s: -1}
    - {do: renew, seconds: 3, add at 0s: 1}
    - {do: edit, seconds: 20, add at 0s: -1, add at 10s: 1}
    - {do: node, seconds: 15, add at 5s: 1, add at 10s: 1}
    - {do: dependency, seconds: 25, add at 0s: -1, add at 10s: -1, add at 20s: 1}
    - {do: applied again, seconds: 13, add at 0s: -1, add at 5s: 1, add at 10s: 1}
    - {do: dependency, seconds: 12, add at 0s: 1, add at 5s: -1}
    - {do: wait, seconds: 25, add at 0s: 1, add at 10s: -1, add at 15s: -1}
    - {do: dependency, seconds: 10, add at 0s: -1}
    - {do: quota, seconds: 8, add at 0s: -1, add at 5s: -1}
    - {do: freeze, seconds: 5, add at 0s: 1}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 52%
    replicas: 1
    unavailable: 3
    endsAlone: true
    clockOffsetMs: 255
    nodesAheadMs: 2621
    hasSecret: true
    startsInMs: 6000
  events:
    - {do: edit, seconds: 24}
    - {do: wait, seconds: 17}
    - {do: wait, seconds: 7}
    - {do: back, seconds: 17}
    - {do: edit, seconds: 18}
    - {do: autoscaler, seconds: 15, add at 0s: -1, add at 5s: -1, add at 10s: 1}
    - {do: kill, pod: 0, seconds: 11, add at 0s: -1}
    - {
        do: leader,
        podsLateMs: 0,
        delaySeconds: 1,
        isCaughtUp: true,
        seconds: 20,
        add at 1s: 1,
        add at 6s: 1,
        add at 11s: 1
      }
    - {do: wait, seconds: 25, add at 0s: -1, add at 5s: -1, add at 15s: 1}
    - {do: applied again, seconds: 6, add at 0s: -1, add at 5s: 1}
    - {do: budget, minAvailable: 3, seconds: 9, add at 5s: -1}
    - {do: edit, seconds: 2, add at 0s: 1}
    - {do: bad, seconds: 13, add at 5s: -1}
    - {do: quota, seconds: 19, add at 0s: 1, add at 5s: 1, add at 10s: 1, add at 15s: 1}
    - {do: webhook, seconds: 22, add at 0s: -1, add at 5s: -1, add at 10s: 1, add at 20s: -1}
    - {do: renew, seconds: 3, add at 0s: 1}
    - {do: edit, seconds: 20, add at 0s: -1, add at 10s: 1}
    - {do: node, seconds: 15, add at 5s: 1, add at 10s: 1}
    - {do: dependency, seconds: 25, add at 0s: -1, add at 10s: -1, add at 20s: 1}
    - {do: applied again, seconds: 13, add at 0s: -1, add at 5s: 1, add at 10s: 1}
    - {do: dependency, seconds: 12, add at 0s: 1, add at 5s: -1}
    - {do: wait, seconds: 25, add at 0s: 1, add at 10s: -1, add at 15s: -1}
    - {do: dependency, seconds: 10, add at 0s: -1}
    - {do: quota, seconds: 8, add at 0s: -1, add at 5s: -1}
    - {do: freeze, seconds: 5, add at 0s: 1}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 52%
    replicas: 1
    endsAlone: false
    minReadyMs: 11000
    clockOffsetMs: 255
    nodesAheadMs: 2621
    hasSecret: true
    startsInMs: 6000
  events:
    - {do: edit, seconds: 24}
    - {do: wait, seconds: 17}
    - {do: wait, seconds: 7}
    - {do: back, seconds: 17}
    - {do: edit, seconds: 18}
    - {do: autoscaler, seconds: 15, add at 0s: -1, add at 5s: -1, add at 10s: 1}
    - {do: kill, pod: 0, seconds: 11, add at 0s: -1}
    - {
        do: leader,
        podsLateMs: 0,
        delaySeconds: 1,
        isCaughtUp: true,
        seconds: 20,
        add at 1s: 1,
        add at 6s: 1,
        add at 11s: 1
      }
    - {do: wait, seconds: 25, add at 0s: -1, add at 5s: -1, add at 15s: 1}
    - {do: applied again, seconds: 6, add at 0s: -1, add at 5s: 1}
    - {do: budget, minAvailable: 3, seconds: 9, add at 5s: -1}
    - {do: edit, seconds: 2, add at 0s: 1}
    - {do: bad, seconds: 13, add at 5s: -1}
    - {do: quota, seconds: 19, add at 0s: 1, add at 5s: 1, add at 10s: 1, add at 15s: 1}
    - {do: webhook, seconds: 22, add at 0s: -1, add at 5s: -1, add at 10s: 1, add at 20s: -1}
    - {do: renew, seconds: 3, add at 0s: 1}
    - {do: edit, seconds: 20, add at 0s: -1, add at 10s: 1}
    - {do: node, seconds: 15, add at 5s: 1, add at 10s: 1}
    - {do: dependency, seconds: 25, add at 0s: -1, add at 10s: -1, add at 20s: 1}
    - {do: applied again, seconds: 13, add at 0s: -1, add at 5s: 1, add at 10s: 1}
    - {do: dependency, seconds: 12, add at 0s: 1, add at 5s: -1}
    - {do: wait, seconds: 25, add at 0s: 1, add at 10s: -1, add at 15s: -1}
    - {do: dependency, seconds: 10, add at 0s: -1}
    - {do: quota, seconds: 8, add at 0s: -1, add at 5s: -1}
    - {do: freeze, seconds: 5, add at 0s: 1}

with actions:
  settings:
    kind: StatefulSet
    waves: [1, 50%, 100%]
    approvals: []
    maxUnavailable: 52%
    replicas: 1
    endsAlone: false
    minReadyMs: 11000
    clockOffsetMs: 255
    nodesAheadMs: 2621
    hasSecret: true
    onFailure: Rollback
    gate: answers
    startsInMs: 6000
    lastGateResult: pass
  events:
    - {do: wait, seconds: 2}
    - {
        do: wait,
        seconds: 23,
        action at 4s: undo,
        undo to at 4s: 0,
        action at 6s: retry,
        action at 13s: abort
      }
    - {do: rubbish, seconds: 25, gate at 3s: pass, action at 6s: abort, gate at 11s: pass}
    - {do: edit, seconds: 7}
    - {do: back, seconds: 17, action at 5s: pause}
    - {do: edit, seconds: 3}
    - {do: wait, seconds: 18, action at 15s: resume}
    - {do: wait, seconds: 22}
    - {do: wait, seconds: 15, action at 8s: approve, gate at 8s: pass}
    - {do: bad, seconds: 4}
    - {do: rubbish, seconds: 6, action at 3s: abort}
    - {do: edit, seconds: 10}
    - {do: wait, seconds: 11, gate at 2s: pass}
    - {do: slow, seconds: 10, action at 7s: pause}
    - {do: wait, seconds: 17, action at 16s: undo, undo to at 16s: 0}
    - {do: edit, seconds: 9}
    - {do: wait, seconds: 20}
    - {do: wait, seconds: 19, gate at 6s: pass, gate at 9s: pass, gate at 18s: pass}
    - {do: wait, seconds: 25, gate at 22s: pass}
    - {do: edit, seconds: 19, action at 0s: retry, action at 11s: resume}
    - {do: wait, seconds: 12}
    - {do: wait, seconds: 24, gate at 16s: pass, gate at 21s: pass}
    - {do: wait, seconds: 25}
    - {do: wait, seconds: 6}
    - {do: edit, seconds: 4}
