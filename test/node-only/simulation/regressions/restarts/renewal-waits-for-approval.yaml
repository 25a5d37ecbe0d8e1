# An edit with a renewal waited for approval, and the status changed in each reconcile.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 58%
    replicas: 8
    endsAlone: false
    clockOffsetMs: 381
    serverAheadMs: 10543
    hasSecret: true
    startsInMs: 5000
  events:
    - {do: wait, seconds: 20}
    - {do: renew, seconds: 7}
    - {do: bad, seconds: 6}
    - {do: webhook, seconds: 19}
    - {do: wait, seconds: 25}
    - {do: kill, pod: 3, seconds: 18}
    - {do: renew, seconds: 11}
    - {do: leader, podsLateMs: 2000, delaySeconds: 2, isCaughtUp: true, seconds: 9}
    - {do: rubbish, seconds: 15}
    - {do: back, seconds: 6}
    - {do: webhook, seconds: 22}
    - {do: edit, seconds: 11}
    - {do: applied again, seconds: 15}
    - {do: budget, minAvailable: 7, seconds: 1}
    - {do: applied again, seconds: 23}
    - {do: bad, seconds: 3}
    - {do: webhook, seconds: 19}
    - {do: scale, replicas: 6, seconds: 4}
    - {do: dependency, seconds: 13}
    - {do: kill, pod: 3, seconds: 10}
    - {do: bad, seconds: 5}
    - {do: autoscaler, seconds: 1, add at 0s: -1}
    - {do: dependency, seconds: 21, add at 0s: 1, add at 15s: 1, add at 20s: 1}
    - {do: budget, seconds: 3}
    - {do: applied again, seconds: 15, add at 0s: -1, add at 5s: 1, add at 10s: -1}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 58%
    replicas: 8
    unavailable: 4
    endsAlone: false
    clockOffsetMs: 916
    nodesAheadMs: 10543
    serverAheadMs: 7145
    hasSecret: false
    startsInMs: 6000
  events:
    - {do: renew, seconds: 7}
    - {do: bad, seconds: 6}
    - {do: webhook, seconds: 19}
    - {do: wait, seconds: 25}
    - {do: kill, pod: 3, seconds: 18}
    - {do: renew, seconds: 11}
    - {do: leader, podsLateMs: 2000, delaySeconds: 2, isCaughtUp: true, seconds: 9}
    - {do: rubbish, seconds: 15}
    - {do: back, seconds: 6}
    - {do: webhook, seconds: 22}
    - {do: edit, seconds: 11}
    - {do: applied again, seconds: 15}
    - {do: budget, minAvailable: 7, seconds: 1}
    - {do: applied again, seconds: 23}
    - {do: bad, seconds: 3}
    - {do: webhook, seconds: 19}
    - {do: scale, replicas: 6, seconds: 4}
    - {do: dependency, seconds: 13}
    - {do: kill, pod: 3, seconds: 10}
    - {do: bad, seconds: 5}
    - {do: autoscaler, seconds: 1, add at 0s: -1}
    - {do: dependency, seconds: 21, add at 0s: 1, add at 15s: 1, add at 20s: 1}
    - {do: budget, seconds: 3}
    - {do: applied again, seconds: 15, add at 0s: -1, add at 5s: 1, add at 10s: -1}
    - {do: budget, minAvailable: 1, seconds: 2, add at 0s: 1}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 58%
    replicas: 8
    endsAlone: false
    clockOffsetMs: 381
    serverAheadMs: 10543
    hasSecret: true
    startsInMs: 5000
  events:
    - {do: wait, seconds: 20}
    - {do: renew, seconds: 7}
    - {do: bad, seconds: 6}
    - {do: webhook, seconds: 19}
    - {do: wait, seconds: 25}
    - {do: kill, pod: 3, seconds: 18}
    - {do: renew, seconds: 11}
    - {do: leader, podsLateMs: 2000, delaySeconds: 2, isCaughtUp: true, seconds: 9}
    - {do: rubbish, seconds: 15}
    - {do: back, seconds: 6}
    - {do: webhook, seconds: 22}
    - {do: edit, seconds: 11}
    - {do: applied again, seconds: 15}
    - {do: budget, minAvailable: 7, seconds: 1}
    - {do: applied again, seconds: 23}
    - {do: bad, seconds: 3}
    - {do: webhook, seconds: 19}
    - {do: scale, replicas: 6, seconds: 4}
    - {do: dependency, seconds: 13}
    - {do: kill, pod: 3, seconds: 10}
    - {do: bad, seconds: 5}
    - {do: autoscaler, seconds: 1, add at 0s: -1}
    - {do: dependency, seconds: 21, add at 0s: 1, add at 15s: 1, add at 20s: 1}
    - {do: budget, seconds: 3}
    - {do: applied again, seconds: 15, add at 0s: -1, add at 5s: 1, add at 10s: -1}

with actions:
  settings:
    kind: StatefulSet
    waves: [1, 50%, 100%]
    approvals: [1, 100%]
    maxUnavailable: 58%
    replicas: 8
    endsAlone: false
    clockOffsetMs: 381
    serverAheadMs: 10543
    hasSecret: true
    onFailure: Pause
    gate: values
    startsInMs: 5000
    lastGateResult: pass
  events:
    - {do: wait, seconds: 20}
    - {do: renew, seconds: 7}
    - {do: wait, seconds: 3, gate at 0s: no answer}
    - {do: edit, seconds: 6}
    - {do: webhook, seconds: 19, action at 5s: retry}
    - {do: wait, seconds: 25, action at 12s: approve}
    - {do: wait, seconds: 6, action at 4s: resume}
    - {do: webhook, seconds: 18, action at 6s: retry, action at 12s: approve}
    - {do: wait, seconds: 17, action at 5s: approve, action at 8s: promote}
    - {do: wait, seconds: 11, action at 8s: retry}
    - {do: leader, podsLateMs: 2000, delaySeconds: 2, isCaughtUp: true, seconds: 9}
    - {do: edit, seconds: 17, action at 0s: retry, gate at 3s: pass}
    - {do: wait, seconds: 15, action at 8s: abort}
    - {do: back, seconds: 6}
    - {do: wait, seconds: 11, action at 5s: resume, gate at 10s: no answer}
    - {do: wait, seconds: 22, action at 4s: abort}
    - {do: edit, seconds: 1}
    - {do: wait, seconds: 11, action at 4s: approve}
    - {do: applied again, seconds: 15, action at 13s: retry, gate at 13s: fail}
    - {do: budget, minAvailable: 7, seconds: 1}
    - {do: applied again, seconds: 23, action at 16s: promote fully}
    - {do: edit, seconds: 3}
    - {do: edit, seconds: 3, gate at 2s: no answer}
    - {do: webhook, seconds: 19, action at 11s: promote, gate at 16s: pass}
    - {do: wait, seconds: 8}
