# A policy without a status adopted an edit on which no pod was ever Ready.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 19%
    replicas: 8
    endsAlone: false
    minReadyMs: 13000
    clockOffsetMs: 570
    nodesAheadMs: -22126
    serverAheadMs: -23017
    hasSecret: true
    startsInMs: 8000
  events:
    - {do: wait, seconds: 22}
    - {do: slow, seconds: 4}
    - {do: leader, podsLateMs: 4000, delaySeconds: 0, isCaughtUp: true, seconds: 12}
    - {do: wait, seconds: 18}
    - {do: dependency, seconds: 19}
    - {do: renew, seconds: 13}
    - {do: kill, pod: 5, seconds: 1}
    - {do: node, seconds: 19}
    - {do: dependency, seconds: 23}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 18%, seconds: 4}
    - {do: dependency, seconds: 14}
    - {do: kill, pod: 4, seconds: 15}
    - {do: scale, replicas: 1, seconds: 6}
    - {do: dependency, seconds: 3}
    - {do: bad, seconds: 13}
    - {do: dependency, seconds: 7}
    - {do: dependency, seconds: 12}
    - {do: applied again, seconds: 1}
    - {do: wait, seconds: 5}
    - {do: leader, podsLateMs: 4000, delaySeconds: 2, isCaughtUp: true, seconds: 13}
    - {do: applied again, seconds: 10}
    - {do: dependency, seconds: 20}
    - {do: scale, replicas: 4, seconds: 6}
    - {do: freeze, seconds: 7}
    - {do: edit, seconds: 7}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 19%
    replicas: 8
    unavailable: 4
    endsAlone: true
    clockOffsetMs: 570
    nodesAheadMs: -22126
    serverAheadMs: -23017
    hasSecret: true
    startsInMs: 8000
  events:
    - {do: wait, seconds: 22}
    - {do: slow, seconds: 4}
    - {do: leader, podsLateMs: 4000, delaySeconds: 0, isCaughtUp: true, seconds: 12}
    - {do: wait, seconds: 18}
    - {do: dependency, seconds: 19}
    - {do: renew, seconds: 13}
    - {do: kill, pod: 5, seconds: 1}
    - {do: node, seconds: 19}
    - {do: dependency, seconds: 23}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 18%, seconds: 4}
    - {do: dependency, seconds: 14}
    - {do: kill, pod: 3, seconds: 15}
    - {do: scale, replicas: 1, seconds: 6}
    - {do: dependency, seconds: 3}
    - {do: bad, seconds: 13}
    - {do: dependency, seconds: 7}
    - {do: dependency, seconds: 12}
    - {do: applied again, seconds: 1}
    - {do: wait, seconds: 5}
    - {do: leader, podsLateMs: 4000, delaySeconds: 2, isCaughtUp: true, seconds: 13}
    - {do: applied again, seconds: 10}
    - {do: dependency, seconds: 20}
    - {do: scale, replicas: 4, seconds: 6}
    - {do: freeze, seconds: 7}
    - {do: edit, seconds: 7}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 19%
    replicas: 8
    endsAlone: false
    minReadyMs: 13000
    clockOffsetMs: 570
    nodesAheadMs: -22126
    serverAheadMs: -23017
    hasSecret: true
    startsInMs: 8000
  events:
    - {do: wait, seconds: 22}
    - {do: slow, seconds: 4}
    - {do: leader, podsLateMs: 4000, delaySeconds: 0, isCaughtUp: true, seconds: 12}
    - {do: wait, seconds: 18}
    - {do: dependency, seconds: 19}
    - {do: renew, seconds: 13}
    - {do: kill, pod: 5, seconds: 1}
    - {do: node, seconds: 19}
    - {do: dependency, seconds: 23}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 18%, seconds: 4}
    - {do: dependency, seconds: 14}
    - {do: kill, pod: 3, seconds: 15}
    - {do: scale, replicas: 1, seconds: 6}
    - {do: dependency, seconds: 3}
    - {do: bad, seconds: 13}
    - {do: dependency, seconds: 7}
    - {do: dependency, seconds: 12}
    - {do: applied again, seconds: 1}
    - {do: wait, seconds: 5}
    - {do: leader, podsLateMs: 4000, delaySeconds: 2, isCaughtUp: true, seconds: 13}
    - {do: applied again, seconds: 10}
    - {do: dependency, seconds: 20}
    - {do: scale, replicas: 4, seconds: 6}
    - {do: freeze, seconds: 7}
    - {do: edit, seconds: 7}

with actions:
  settings:
    kind: Deployment without a surge
    waves: [1, 50%, 100%]
    approvals: [100%]
    maxUnavailable: 19%
    replicas: 8
    unavailable: 4
    endsAlone: true
    clockOffsetMs: 570
    nodesAheadMs: -22126
    serverAheadMs: -23017
    hasSecret: true
    onFailure: Pause
    gate: errors
    startsInMs: 8000
    lastGateResult: pass
  events:
    - {do: wait, seconds: 24}
    - {do: autoscaler, seconds: 4, add at 0s: -1}
    - {
        do: leader,
        podsLateMs: 4000,
        delaySeconds: 0,
        isCaughtUp: true,
        seconds: 12,
        add at 0s: 1,
        add at 5s: 1
      }
    - {do: freeze, seconds: 17, add at 5s: -1, action at 8s: approve, add at 15s: -1}
    - {do: wait, seconds: 12, add at 0s: 1, gate at 8s: fail, add at 10s: 1}
    - {do: wait, seconds: 21, add at 0s: -1, add at 5s: -1, add at 10s: -1}
    - {do: kill, pod: 2, seconds: 15, add at 0s: -1, add at 5s: -1, add at 10s: -1}
    - {do: dependency, seconds: 3, add at 0s: -1}
    - {do: dependency, seconds: 14, add at 0s: -1, gate at 12s: pass}
    - {do: wait, seconds: 19, add at 0s: -1, add at 5s: 1, add at 10s: -1}
    - {do: wait, seconds: 13, add at 0s: 1}
    - {do: wait, seconds: 20, add at 0s: -1, add at 10s: -1, add at 15s: 1}
    - {do: wait, seconds: 7, add at 0s: -1, add at 5s: -1}
    - {do: edit, seconds: 20, add at 5s: 1, add at 10s: -1, add at 15s: 1}
    - {do: wait, seconds: 4, add at 0s: 1}
    - {
        do: wait,
        seconds: 23,
        add at 0s: 1,
        add at 5s: -1,
        add at 10s: 1,
        add at 15s: 1,
        action at 19s: retry,
        add at 20s: 1
      }
    - {do: autoscaler, seconds: 12, gate at 1s: pass, gate at 3s: no answer}
    - {do: wait, seconds: 13}
    - {do: applied again, seconds: 9}
    - {do: bad, seconds: 13, gate at 5s: pass}
    - {do: wait, seconds: 16, gate at 8s: pass}
    - {do: wait, seconds: 7}
    - {do: webhook, seconds: 23, action at 20s: approve, action at 22s: retry}
    - {do: quota, seconds: 14, action at 6s: retry}
    - {do: webhook, seconds: 16, gate at 4s: fail, action at 9s: pause, gate at 10s: no answer}
