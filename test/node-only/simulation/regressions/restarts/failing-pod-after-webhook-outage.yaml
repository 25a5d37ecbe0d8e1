# A failing pod blocked the rollout after an outage of the webhook.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 75%
    replicas: 5
    endsAlone: true
    clockOffsetMs: 862
    hasSecret: false
    startsInMs: 8000
  events:
    - {do: scale, replicas: 4, seconds: 7}
    - {do: budget, minAvailable: 6, seconds: 14}
    - {do: edit, seconds: 25}
    - {do: node, seconds: 8}
    - {do: rubbish, seconds: 23}
    - {do: budget, seconds: 18}
    - {do: node, seconds: 23}
    - {do: node, seconds: 2}
    - {do: dependency, seconds: 22}
    - {do: wait, seconds: 6}
    - {do: dependency, seconds: 9}
    - {do: slow, seconds: 2}
    - {do: wait, seconds: 22}
    - {do: leader, podsLateMs: 4000, delaySeconds: 2, isCaughtUp: false, seconds: 5}
    - {do: scale, replicas: 0, seconds: 2}
    - {do: die, isCaughtUp: true, seconds: 2}
    - {do: wait, seconds: 7}
    - {do: slow, seconds: 23}
    - {do: autoscaler, seconds: 16, add at 5s: 1, add at 10s: 1, add at 15s: -1}
    - {do: webhook, seconds: 1, add at 0s: -1}
    - {do: edit, seconds: 18, add at 0s: 1, add at 10s: -1, add at 15s: -1}
    - {do: freeze, seconds: 10, add at 0s: -1, add at 5s: -1}
    - {do: die, isCaughtUp: false, seconds: 12, add at 0s: 1, add at 10s: 1}
    - {do: wait, seconds: 20, add at 0s: -1, add at 5s: -1, add at 10s: -1, add at 15s: 1}
    - {do: scale, replicas: 8, seconds: 19, add at 5s: -1, add at 10s: 1, add at 15s: 1}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 75%
    replicas: 5
    unavailable: 2
    endsAlone: true
    clockOffsetMs: 919
    hasSecret: false
    startsInMs: 2000
  events:
    - {do: dependency, seconds: 7}
    - {do: budget, minAvailable: 6, seconds: 14}
    - {do: edit, seconds: 25}
    - {do: node, seconds: 8}
    - {do: rubbish, seconds: 23}
    - {do: budget, seconds: 18}
    - {do: node, seconds: 23}
    - {do: node, seconds: 2}
    - {do: dependency, seconds: 22}
    - {do: wait, seconds: 6}
    - {do: dependency, seconds: 9}
    - {do: slow, seconds: 2}
    - {do: wait, seconds: 22}
    - {do: leader, podsLateMs: 4000, delaySeconds: 2, isCaughtUp: false, seconds: 5}
    - {do: scale, replicas: 0, seconds: 2}
    - {do: die, isCaughtUp: true, seconds: 2}
    - {do: wait, seconds: 7}
    - {do: slow, seconds: 23}
    - {do: autoscaler, seconds: 16, add at 5s: 1, add at 10s: 1, add at 15s: -1}
    - {do: webhook, seconds: 1, add at 0s: -1}
    - {do: edit, seconds: 18, add at 0s: 1, add at 10s: -1, add at 15s: -1}
    - {do: freeze, seconds: 10, add at 0s: -1, add at 5s: -1}
    - {do: die, isCaughtUp: false, seconds: 12, add at 0s: 1, add at 10s: 1}
    - {do: wait, seconds: 20, add at 0s: -1, add at 5s: -1, add at 10s: -1, add at 15s: 1}
    - {do: scale, replicas: 8, seconds: 19, add at 5s: -1, add at 10s: 1, add at 15s: 1}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 75%
    replicas: 5
    endsAlone: true
    clockOffsetMs: 862
    hasSecret: false
    startsInMs: 8000
  events:
    - {do: scale, replicas: 4, seconds: 7}
    - {do: budget, minAvailable: 6, seconds: 14}
    - {do: edit, seconds: 25}
    - {do: node, seconds: 8}
    - {do: rubbish, seconds: 23}
    - {do: budget, seconds: 18}
    - {do: node, seconds: 23}
    - {do: node, seconds: 2}
    - {do: dependency, seconds: 22}
    - {do: wait, seconds: 6}
    - {do: dependency, seconds: 9}
    - {do: slow, seconds: 2}
    - {do: wait, seconds: 22}
    - {do: leader, podsLateMs: 4000, delaySeconds: 2, isCaughtUp: false, seconds: 5}
    - {do: scale, replicas: 0, seconds: 2}
    - {do: die, isCaughtUp: true, seconds: 2}
    - {do: wait, seconds: 7}
    - {do: slow, seconds: 23}
    - {do: autoscaler, seconds: 16, add at 5s: 1, add at 10s: 1, add at 15s: -1}
    - {do: webhook, seconds: 1, add at 0s: -1}
    - {do: edit, seconds: 18, add at 0s: 1, add at 10s: -1, add at 15s: -1}
    - {do: freeze, seconds: 10, add at 0s: -1, add at 5s: -1}
    - {do: die, isCaughtUp: false, seconds: 12, add at 0s: 1, add at 10s: 1}
    - {do: wait, seconds: 20, add at 0s: -1, add at 5s: -1, add at 10s: -1, add at 15s: 1}
    - {do: scale, replicas: 8, seconds: 19, add at 5s: -1, add at 10s: 1, add at 15s: 1}

with actions:
  settings:
    kind: StatefulSet
    waves: [1, 50%, 100%]
    approvals: [50%]
    maxUnavailable: 75%
    replicas: 5
    endsAlone: true
    clockOffsetMs: 862
    hasSecret: false
    onFailure: Pause
    gate: answers
    startsInMs: 8000
    lastGateResult: pass
  events:
    - {do: wait, seconds: 7}
    - {do: dependency, seconds: 7}
    - {do: wait, seconds: 16, action at 4s: undo, undo to at 4s: 0, gate at 7s: fail}
    - {do: wait, seconds: 17}
    - {do: dependency, seconds: 1}
    - {do: wait, seconds: 25, action at 14s: retry}
    - {do: edit, seconds: 12, gate at 0s: pass, gate at 5s: fail}
    - {do: scale, replicas: 6, seconds: 23, gate at 14s: pass, gate at 19s: pass}
    - {do: budget, minAvailable: 6, seconds: 12}
    - {do: edit, seconds: 23, action at 4s: retry, action at 16s: resume, gate at 16s: pass}
    - {do: wait, seconds: 13, action at 6s: pause}
    - {do: wait, seconds: 2, action at 0s: promote fully}
    - {do: edit, seconds: 14, action at 6s: retry}
    - {do: wait, seconds: 22, gate at 4s: fail}
    - {do: wait, seconds: 24}
    - {do: kill, pod: 3, seconds: 9, gate at 1s: pass}
    - {do: wait, seconds: 5}
    - {do: wait, seconds: 2}
    - {do: edit, seconds: 23, action at 5s: abort, action at 18s: promote}
    - {do: autoscaler, seconds: 9, add at 0s: -1, add at 5s: -1}
    - {do: wait, seconds: 2, add at 0s: -1}
    - {do: die, isCaughtUp: false, seconds: 2, add at 0s: 1}
    - {
        do: wait,
        seconds: 7,
        add at 0s: -1,
        action at 3s: pause,
        add at 5s: 1,
        action at 5s: approve
      }
    - {
        do: wait,
        seconds: 22,
        gate at 2s: pass,
        action at 4s: pause,
        add at 10s: 1,
        gate at 14s: fail,
        add at 15s: 1,
        action at 15s: retry,
        add at 20s: -1,
        action at 20s: resume
      }
    - {
        do: wait,
        seconds: 10,
        add at 0s: -1,
        action at 4s: promote,
        add at 5s: -1,
        gate at 6s: pass
      }
