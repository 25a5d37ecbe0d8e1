# A failing pod blocked the rollout after an outage of the webhook.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 76%
    replicas: 7
    endsAlone: true
    clockOffsetMs: 733
    nodesAheadMs: -8994
    hasSecret: false
    startsInMs: 2000
  events:
    - {do: die, isCaughtUp: false, seconds: 2}
    - {do: edit, seconds: 14}
    - {do: dependency, seconds: 25}
    - {do: bad, seconds: 25}
    - {do: back, seconds: 17}
    - {do: bad, seconds: 8}
    - {do: kill, pod: 4, seconds: 13}
    - {do: leader, podsLateMs: 1000, delaySeconds: 0, isCaughtUp: true, seconds: 20}
    - {do: slow, seconds: 15}
    - {do: slow, seconds: 22}
    - {do: applied again, seconds: 14}
    - {do: back, seconds: 1}
    - {do: dependency, seconds: 6}
    - {do: leader, podsLateMs: 2000, delaySeconds: 3, isCaughtUp: false, seconds: 19}
    - {do: bad, seconds: 11}
    - {do: wait, seconds: 5}
    - {do: back, seconds: 11}
    - {do: quota, seconds: 6}
    - {do: slow, seconds: 22}
    - {do: autoscaler, seconds: 16, add at 0s: 1, add at 5s: -1, add at 10s: -1, add at 15s: 1}
    - {do: back, seconds: 21, add at 0s: 1, add at 10s: -1, add at 15s: 1, add at 20s: 1}
    - {do: rubbish, seconds: 17, add at 15s: -1}
    - {do: renew, seconds: 12, add at 0s: 1, add at 5s: 1, add at 10s: 1}
    - {do: kill, pod: 1, seconds: 6}
    - {do: wait, seconds: 2, add at 0s: -1}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 76%
    replicas: 7
    unavailable: 1
    endsAlone: false
    clockOffsetMs: 239
    nodesAheadMs: 10135
    hasSecret: true
    startsInMs: 2000
  events:
    - {do: edit, seconds: 1}
    - {do: dependency, seconds: 13}
    - {do: wait, seconds: 3}
    - {do: wait, seconds: 5}
    - {do: renew, seconds: 3}
    - {do: scale, replicas: 2, seconds: 13}
    - {do: node, seconds: 9}
    - {do: freeze, seconds: 5}
    - {do: budget, minAvailable: 1, seconds: 22}
    - {do: applied again, seconds: 14}
    - {do: back, seconds: 1}
    - {do: dependency, seconds: 6}
    - {do: leader, podsLateMs: 3000, delaySeconds: 0, isCaughtUp: true, seconds: 19}
    - {do: bad, seconds: 11}
    - {do: wait, seconds: 5}
    - {do: back, seconds: 11}
    - {do: quota, seconds: 6}
    - {do: slow, seconds: 22}
    - {do: autoscaler, seconds: 16, add at 0s: 1, add at 5s: -1, add at 10s: -1, add at 15s: 1}
    - {do: back, seconds: 21, add at 0s: 1, add at 10s: -1, add at 15s: 1, add at 20s: 1}
    - {do: rubbish, seconds: 17, add at 15s: -1}
    - {do: renew, seconds: 12, add at 0s: 1, add at 5s: 1, add at 10s: 1}
    - {do: kill, pod: 0, seconds: 6}
    - {do: wait, seconds: 2, add at 0s: -1}
    - {do: die, isCaughtUp: true, seconds: 21, add at 0s: 1, add at 5s: -1, add at 15s: -1}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 76%
    replicas: 7
    endsAlone: true
    clockOffsetMs: 733
    nodesAheadMs: -8994
    hasSecret: false
    startsInMs: 2000
  events:
    - {do: die, isCaughtUp: false, seconds: 2}
    - {do: edit, seconds: 14}
    - {do: dependency, seconds: 25}
    - {do: bad, seconds: 25}
    - {do: back, seconds: 17}
    - {do: bad, seconds: 8}
    - {do: kill, pod: 3, seconds: 13}
    - {do: leader, podsLateMs: 1000, delaySeconds: 0, isCaughtUp: true, seconds: 20}
    - {do: slow, seconds: 15}
    - {do: slow, seconds: 22}
    - {do: applied again, seconds: 14}
    - {do: back, seconds: 1}
    - {do: dependency, seconds: 6}
    - {do: leader, podsLateMs: 2000, delaySeconds: 3, isCaughtUp: false, seconds: 19}
    - {do: bad, seconds: 11}
    - {do: wait, seconds: 5}
    - {do: back, seconds: 11}
    - {do: quota, seconds: 6}
    - {do: slow, seconds: 22}
    - {do: autoscaler, seconds: 16, add at 0s: 1, add at 5s: -1, add at 10s: -1, add at 15s: 1}
    - {do: back, seconds: 21, add at 0s: 1, add at 10s: -1, add at 15s: 1, add at 20s: 1}
    - {do: rubbish, seconds: 17, add at 15s: -1}
    - {do: renew, seconds: 12, add at 0s: 1, add at 5s: 1, add at 10s: 1}
    - {do: kill, pod: 1, seconds: 6}
    - {do: wait, seconds: 2, add at 0s: -1}

with actions:
  settings:
    kind: Deployment without a surge
    waves: [1, 50%, 100%]
    approvals: [100%]
    maxUnavailable: 76%
    replicas: 7
    unavailable: 1
    endsAlone: false
    clockOffsetMs: 239
    nodesAheadMs: 10135
    hasSecret: true
    onFailure: Pause
    gate: values
    startsInMs: 2000
    lastGateResult: fail
  events:
    - {do: edit, seconds: 2}
    - {do: edit, seconds: 1}
    - {do: dependency, seconds: 13}
    - {do: wait, seconds: 3}
    - {do: wait, seconds: 25, action at 23s: approve}
    - {do: wait, seconds: 5}
    - {do: edit, seconds: 17}
    - {do: bad, seconds: 8}
    - {do: wait, seconds: 7, action at 1s: resume}
    - {do: dependency, seconds: 13, action at 1s: undo, undo to at 1s: 0}
    - {
        do: leader,
        podsLateMs: 3000,
        delaySeconds: 0,
        isCaughtUp: true,
        seconds: 20,
        action at 10s: approve
      }
    - {do: wait, seconds: 5}
    - {do: budget, minAvailable: 1, seconds: 22}
    - {
        do: wait,
        seconds: 18,
        action at 5s: retry,
        action at 6s: resume,
        action at 8s: retry,
        action at 14s: abort,
        gate at 16s: no answer
      }
    - {do: dependency, seconds: 5, action at 1s: approve}
    - {do: edit, seconds: 1}
    - {do: wait, seconds: 14}
    - {do: edit, seconds: 6}
    - {
        do: leader,
        podsLateMs: 2000,
        delaySeconds: 1,
        isCaughtUp: false,
        seconds: 19,
        action at 18s: retry
      }
    - {do: bad, seconds: 11, action at 7s: approve, action at 10s: pause}
    - {do: wait, seconds: 5}
    - {do: edit, seconds: 5}
    - {do: webhook, seconds: 11, action at 6s: promote fully}
    - {do: kill, pod: 1, seconds: 22, action at 13s: promote}
    - {do: wait, seconds: 22}
