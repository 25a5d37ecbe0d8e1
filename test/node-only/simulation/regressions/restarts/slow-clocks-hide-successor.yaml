# Slow clocks made a new successor seem down, so it used no surge.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 23%
    replicas: 2
    endsAlone: false
    clockOffsetMs: 251
    serverAheadMs: -24200
    hasSecret: false
    startsInMs: 8000
  events:
    - {do: slow, seconds: 20}
    - {do: renew, seconds: 15}
    - {do: renew, seconds: 15}
    - {do: quota, seconds: 6}
    - {do: renew, seconds: 13}
    - {do: die, isCaughtUp: true, seconds: 19}
    - {do: node, seconds: 12}
    - {do: dependency, seconds: 8}
    - {do: freeze, seconds: 11}
    - {do: edit, seconds: 7}
    - {do: edit, seconds: 23}
    - {do: renew, seconds: 17}
    - {do: kill, pod: 0, seconds: 9}
    - {do: renew, seconds: 13}
    - {do: leader, podsLateMs: 3000, delaySeconds: 2, isCaughtUp: true, seconds: 14}
    - {do: autoscaler, seconds: 5, add at 0s: -1}
    - {do: applied again, seconds: 7, add at 0s: -1}
    - {do: freeze, seconds: 13, add at 5s: -1, add at 10s: 1}
    - {do: slow, seconds: 12, add at 0s: -1, add at 5s: 1, add at 10s: 1}
    - {do: bad, seconds: 17, add at 5s: 1, add at 10s: -1, add at 15s: -1}
    - {do: webhook, seconds: 10, add at 0s: -1, add at 5s: 1}
    - {do: scale, replicas: 1, seconds: 21, add at 0s: -1, add at 5s: 1, add at 10s: 1}
    - {do: dependency, seconds: 16, add at 0s: 1, add at 15s: 1}
    - {do: die, isCaughtUp: true, seconds: 20, add at 5s: -1, add at 10s: 1}
    - {do: webhook, seconds: 10, add at 0s: -1, add at 5s: 1}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 23%
    replicas: 2
    unavailable: 3
    endsAlone: false
    minReadyMs: 19000
    clockOffsetMs: 298
    nodesAheadMs: 9422
    hasSecret: true
    startsInMs: 7000
  events:
    - {do: renew, seconds: 15}
    - {do: renew, seconds: 15}
    - {do: quota, seconds: 6}
    - {do: renew, seconds: 13}
    - {do: die, isCaughtUp: true, seconds: 19}
    - {do: node, seconds: 12}
    - {do: dependency, seconds: 8}
    - {do: freeze, seconds: 11}
    - {do: edit, seconds: 7}
    - {do: edit, seconds: 23}
    - {do: renew, seconds: 17}
    - {do: kill, pod: 0, seconds: 9}
    - {do: renew, seconds: 13}
    - {do: leader, podsLateMs: 3000, delaySeconds: 2, isCaughtUp: true, seconds: 14}
    - {do: autoscaler, seconds: 5, add at 0s: -1}
    - {do: applied again, seconds: 7, add at 0s: -1}
    - {do: freeze, seconds: 13, add at 5s: -1, add at 10s: 1}
    - {do: slow, seconds: 12, add at 0s: -1, add at 5s: 1, add at 10s: 1}
    - {do: bad, seconds: 17, add at 5s: 1, add at 10s: -1, add at 15s: -1}
    - {do: webhook, seconds: 10, add at 0s: -1, add at 5s: 1}
    - {do: scale, replicas: 1, seconds: 21, add at 0s: -1, add at 5s: 1, add at 10s: 1}
    - {do: dependency, seconds: 16, add at 0s: 1, add at 15s: 1}
    - {do: die, isCaughtUp: true, seconds: 20, add at 5s: -1, add at 10s: 1}
    - {do: webhook, seconds: 10, add at 0s: -1, add at 5s: 1}
    - {do: wait, seconds: 18, add at 5s: -1, add at 10s: 1}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 23%
    replicas: 2
    endsAlone: false
    clockOffsetMs: 251
    serverAheadMs: -24200
    hasSecret: false
    startsInMs: 8000
  events:
    - {do: slow, seconds: 20}
    - {do: renew, seconds: 15}
    - {do: renew, seconds: 15}
    - {do: quota, seconds: 6}
    - {do: renew, seconds: 13}
    - {do: die, isCaughtUp: true, seconds: 19}
    - {do: node, seconds: 12}
    - {do: dependency, seconds: 8}
    - {do: freeze, seconds: 11}
    - {do: edit, seconds: 7}
    - {do: edit, seconds: 23}
    - {do: renew, seconds: 17}
    - {do: kill, pod: 0, seconds: 9}
    - {do: renew, seconds: 13}
    - {do: leader, podsLateMs: 3000, delaySeconds: 2, isCaughtUp: true, seconds: 14}
    - {do: autoscaler, seconds: 5, add at 0s: -1}
    - {do: applied again, seconds: 7, add at 0s: -1}
    - {do: freeze, seconds: 13, add at 5s: -1, add at 10s: 1}
    - {do: slow, seconds: 12, add at 0s: -1, add at 5s: 1, add at 10s: 1}
    - {do: bad, seconds: 17, add at 5s: 1, add at 10s: -1, add at 15s: -1}
    - {do: webhook, seconds: 10, add at 0s: -1, add at 5s: 1}
    - {do: scale, replicas: 1, seconds: 21, add at 0s: -1, add at 5s: 1, add at 10s: 1}
    - {do: dependency, seconds: 16, add at 0s: 1, add at 15s: 1}
    - {do: die, isCaughtUp: true, seconds: 20, add at 5s: -1, add at 10s: 1}
    - {do: webhook, seconds: 10, add at 0s: -1, add at 5s: 1}

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: [100%]
    maxUnavailable: 23%
    replicas: 2
    endsAlone: false
    clockOffsetMs: 251
    serverAheadMs: -24200
    hasSecret: false
    onFailure: Rollback
    gate: errors
    startsInMs: 8000
    lastGateResult: fail
  events:
    - {do: wait, seconds: 5}
    - {do: edit, seconds: 20, gate at 13s: no answer, action at 17s: retry}
    - {do: wait, seconds: 16, action at 8s: promote, action at 13s: abort}
    - {do: edit, seconds: 15, gate at 1s: no answer}
    - {do: wait, seconds: 16, action at 3s: promote fully}
    - {do: budget, minAvailable: 3, seconds: 6}
    - {do: wait, seconds: 16}
    - {
        do: edit,
        seconds: 13,
        action at 0s: approve,
        action at 1s: promote fully,
        action at 4s: promote fully
      }
    - {do: wait, seconds: 9, action at 4s: approve}
    - {do: edit, seconds: 19, action at 15s: retry, gate at 15s: fail, gate at 18s: no answer}
    - {do: node, seconds: 12}
    - {do: dependency, seconds: 8, action at 5s: promote, action at 7s: approve}
    - {do: freeze, seconds: 11, action at 6s: resume, action at 8s: approve}
    - {do: edit, seconds: 7, action at 6s: approve}
    - {do: wait, seconds: 3}
    - {do: wait, seconds: 17}
    - {do: renew, seconds: 6}
    - {do: edit, seconds: 2, action at 0s: undo, undo to at 0s: 1}
    - {do: die, isCaughtUp: true, seconds: 17, action at 6s: approve}
    - {do: dependency, seconds: 10, action at 0s: approve, action at 8s: resume, gate at 9s: pass}
    - {do: dependency, seconds: 22, action at 10s: pause, action at 16s: resume}
    - {do: wait, seconds: 5}
    - {do: back, seconds: 19, gate at 3s: pass, action at 4s: resume, action at 16s: promote fully}
    - {do: edit, seconds: 7}
    - {do: bad, seconds: 13, gate at 10s: fail}
