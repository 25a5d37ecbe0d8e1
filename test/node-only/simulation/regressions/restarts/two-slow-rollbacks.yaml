# A long story, with two rollouts and two rollbacks of slow pods.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 20%
    replicas: 8
    endsAlone: true
    minReadyMs: 10000
    clockOffsetMs: 826
    nodesAheadMs: 15543
    hasSecret: true
    startsInMs: 5000
  events:
    - {do: wait, seconds: 20}
    - {do: wait, seconds: 21}
    - {do: freeze, seconds: 22}
    - {do: wait, seconds: 20}
    - {do: dependency, seconds: 21}
    - {do: back, seconds: 23}
    - {do: die, isCaughtUp: false, seconds: 12}
    - {do: leader, podsLateMs: 2000, delaySeconds: 3, isCaughtUp: false, seconds: 18}
    - {do: wait, seconds: 24}
    - {do: wait, seconds: 21}
    - {do: dependency, seconds: 2}
    - {do: autoscaler, seconds: 20, add at 0s: 1, add at 5s: -1}
    - {do: dependency, seconds: 13}
    - {do: edit, seconds: 20, add at 0s: -1, add at 5s: -1}
    - {do: wait, seconds: 20, add at 0s: 1, add at 15s: -1}
    - {do: back, seconds: 2}
    - {do: bad, seconds: 20, add at 5s: -1, add at 10s: 1, add at 15s: -1}
    - {do: wait, seconds: 9, add at 5s: 1}
    - {do: renew, seconds: 13, add at 5s: 1}
    - {do: edit, seconds: 19, add at 5s: 1, add at 10s: -1, add at 15s: -1}
    - {do: wait, seconds: 14, add at 5s: 1, add at 10s: -1}
    - {do: die, isCaughtUp: true, seconds: 14, add at 5s: -1, add at 10s: 1}
    - {do: node, seconds: 7, add at 5s: 1}
    - {do: slow, seconds: 23, add at 0s: -1, add at 5s: 1, add at 15s: 1, add at 20s: 1}
    - {do: autoscaler, seconds: 19}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 20%
    replicas: 8
    unavailable: 1
    endsAlone: true
    clockOffsetMs: 826
    nodesAheadMs: 15543
    hasSecret: true
    startsInMs: 5000
  events:
    - {do: wait, seconds: 20}
    - {do: wait, seconds: 21}
    - {do: freeze, seconds: 22}
    - {do: wait, seconds: 20}
    - {do: dependency, seconds: 21}
    - {do: back, seconds: 23}
    - {do: die, isCaughtUp: false, seconds: 12}
    - {do: leader, podsLateMs: 2000, delaySeconds: 3, isCaughtUp: false, seconds: 18}
    - {do: wait, seconds: 24}
    - {do: wait, seconds: 21}
    - {do: dependency, seconds: 2}
    - {do: autoscaler, seconds: 20, add at 0s: 1, add at 5s: -1}
    - {do: dependency, seconds: 13}
    - {do: edit, seconds: 20, add at 0s: -1, add at 5s: -1}
    - {do: wait, seconds: 20, add at 0s: 1, add at 15s: -1}
    - {do: back, seconds: 2}
    - {do: bad, seconds: 20, add at 5s: -1, add at 10s: 1, add at 15s: -1}
    - {do: wait, seconds: 9, add at 5s: 1}
    - {do: renew, seconds: 13, add at 5s: 1}
    - {do: edit, seconds: 19, add at 5s: 1, add at 10s: -1, add at 15s: -1}
    - {do: wait, seconds: 14, add at 5s: 1, add at 10s: -1}
    - {do: die, isCaughtUp: true, seconds: 14, add at 5s: -1, add at 10s: 1}
    - {do: node, seconds: 7, add at 5s: 1}
    - {do: slow, seconds: 23, add at 0s: -1, add at 5s: 1, add at 15s: 1, add at 20s: 1}
    - {do: autoscaler, seconds: 19}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 20%
    replicas: 8
    endsAlone: true
    minReadyMs: 10000
    clockOffsetMs: 826
    nodesAheadMs: 15543
    hasSecret: true
    startsInMs: 5000
  events:
    - {do: wait, seconds: 20}
    - {do: wait, seconds: 21}
    - {do: freeze, seconds: 22}
    - {do: wait, seconds: 20}
    - {do: dependency, seconds: 21}
    - {do: back, seconds: 23}
    - {do: die, isCaughtUp: false, seconds: 12}
    - {do: leader, podsLateMs: 2000, delaySeconds: 3, isCaughtUp: false, seconds: 18}
    - {do: wait, seconds: 24}
    - {do: wait, seconds: 21}
    - {do: dependency, seconds: 2}
    - {do: autoscaler, seconds: 20, add at 0s: 1, add at 5s: -1}
    - {do: dependency, seconds: 13}
    - {do: edit, seconds: 20, add at 0s: -1, add at 5s: -1}
    - {do: wait, seconds: 20, add at 0s: 1, add at 15s: -1}
    - {do: back, seconds: 2}
    - {do: bad, seconds: 20, add at 5s: -1, add at 10s: 1, add at 15s: -1}
    - {do: wait, seconds: 9, add at 5s: 1}
    - {do: renew, seconds: 13, add at 5s: 1}
    - {do: edit, seconds: 19, add at 5s: 1, add at 10s: -1, add at 15s: -1}
    - {do: wait, seconds: 14, add at 5s: 1, add at 10s: -1}
    - {do: die, isCaughtUp: true, seconds: 14, add at 5s: -1, add at 10s: 1}
    - {do: node, seconds: 7, add at 5s: 1}
    - {do: slow, seconds: 23, add at 0s: -1, add at 5s: 1, add at 15s: 1, add at 20s: 1}
    - {do: autoscaler, seconds: 19}

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: [100%]
    maxUnavailable: 20%
    replicas: 8
    endsAlone: true
    minReadyMs: 10000
    clockOffsetMs: 826
    nodesAheadMs: 15543
    hasSecret: true
    onFailure: Pause
    gate: answers
    startsInMs: 5000
    lastGateResult: no answer
  events:
    - {do: wait, seconds: 20, gate at 4s: fail, gate at 9s: pass}
    - {do: wait, seconds: 21, gate at 14s: fail, action at 17s: resume}
    - {do: freeze, seconds: 22}
    - {do: wait, seconds: 20, gate at 3s: pass}
    - {do: wait, seconds: 13}
    - {do: wait, seconds: 21}
    - {do: back, seconds: 23}
    - {do: edit, seconds: 9}
    - {do: wait, seconds: 12}
    - {do: wait, seconds: 9}
    - {do: edit, seconds: 18}
    - {do: wait, seconds: 25, action at 1s: retry}
    - {do: wait, seconds: 23, gate at 11s: pass}
    - {do: waves, waves: [100%], approvals: [], maxUnavailable: 8%, seconds: 22, gate at 3s: pass}
    - {do: edit, seconds: 20, gate at 6s: no answer}
    - {do: wait, seconds: 1}
    - {do: wait, seconds: 14}
    - {do: edit, seconds: 15, action at 14s: approve}
    - {do: dependency, seconds: 13}
    - {do: wait, seconds: 14, gate at 10s: pass}
    - {do: edit, seconds: 10}
    - {do: wait, seconds: 11}
    - {do: wait, seconds: 2}
    - {do: edit, seconds: 20, gate at 8s: no answer}
    - {do: kill, pod: 2, seconds: 11}
