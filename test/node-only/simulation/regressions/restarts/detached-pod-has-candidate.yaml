# A detached pod had the candidate from an earlier rollout.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 99%
    replicas: 2
    endsAlone: false
    clockOffsetMs: 952
    nodesAheadMs: -8082
    serverAheadMs: -19142
    hasSecret: true
    startsInMs: 6000
  events:
    - {do: bad, seconds: 15}
    - {do: wait, seconds: 21}
    - {do: bad, seconds: 3}
    - {do: budget, minAvailable: 7, seconds: 24}
    - {do: webhook, seconds: 13}
    - {do: wait, seconds: 15}
    - {do: budget, seconds: 3}
    - {do: dependency, seconds: 24}
    - {do: wait, seconds: 19}
    - {do: dependency, seconds: 17}
    - {do: freeze, seconds: 6}
    - {do: renew, seconds: 15}
    - {do: edit, seconds: 9}
    - {do: rubbish, seconds: 2}
    - {do: leader, podsLateMs: 0, delaySeconds: 2, isCaughtUp: true, seconds: 1}
    - {do: back, seconds: 19}
    - {do: scale, replicas: 5, seconds: 10}
    - {do: node, seconds: 14}
    - {do: slow, seconds: 4}
    - {do: slow, seconds: 16}
    - {do: scale, replicas: 1, seconds: 25}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 93%, seconds: 18}
    - {do: applied again, seconds: 14}
    - {do: budget, minAvailable: 2, seconds: 16}
    - {do: kill, pod: 0, seconds: 5}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 99%
    replicas: 2
    unavailable: 3
    endsAlone: false
    clockOffsetMs: 392
    nodesAheadMs: -3017
    serverAheadMs: -24613
    hasSecret: false
    startsInMs: 1000
  events:
    - {do: dependency, seconds: 24}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 11%, seconds: 16}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 40%, seconds: 13}
    - {do: wait, seconds: 15}
    - {do: budget, minAvailable: 1, seconds: 15}
    - {do: wait, seconds: 24}
    - {do: freeze, seconds: 14}
    - {do: renew, seconds: 20}
    - {do: kill, pod: 1, seconds: 15}
    - {do: edit, seconds: 9}
    - {do: rubbish, seconds: 2}
    - {do: leader, podsLateMs: 0, delaySeconds: 2, isCaughtUp: true, seconds: 1}
    - {do: back, seconds: 19}
    - {do: scale, replicas: 5, seconds: 10}
    - {do: node, seconds: 14}
    - {do: slow, seconds: 4}
    - {do: slow, seconds: 16}
    - {do: scale, replicas: 1, seconds: 25}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 93%, seconds: 18}
    - {do: applied again, seconds: 14}
    - {do: budget, seconds: 9}
    - {do: renew, seconds: 6}
    - {do: wait, seconds: 5}
    - {do: budget, minAvailable: 4, seconds: 10}
    - {do: slow, seconds: 20}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 99%
    replicas: 2
    endsAlone: false
    clockOffsetMs: 952
    nodesAheadMs: -8082
    serverAheadMs: -19142
    hasSecret: true
    startsInMs: 6000
  events:
    - {do: bad, seconds: 15}
    - {do: wait, seconds: 21}
    - {do: bad, seconds: 3}
    - {do: budget, minAvailable: 7, seconds: 24}
    - {do: webhook, seconds: 13}
    - {do: wait, seconds: 15}
    - {do: budget, seconds: 3}
    - {do: dependency, seconds: 24}
    - {do: wait, seconds: 19}
    - {do: dependency, seconds: 17}
    - {do: freeze, seconds: 6}
    - {do: renew, seconds: 15}
    - {do: edit, seconds: 9}
    - {do: rubbish, seconds: 2}
    - {do: leader, podsLateMs: 0, delaySeconds: 2, isCaughtUp: true, seconds: 1}
    - {do: back, seconds: 19}
    - {do: scale, replicas: 5, seconds: 10}
    - {do: node, seconds: 14}
    - {do: slow, seconds: 4}
    - {do: slow, seconds: 16}
    - {do: scale, replicas: 1, seconds: 25}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 93%, seconds: 18}
    - {do: applied again, seconds: 14}
    - {do: budget, minAvailable: 2, seconds: 16}
    - {do: kill, pod: 0, seconds: 5}

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: []
    maxUnavailable: 99%
    replicas: 2
    endsAlone: false
    clockOffsetMs: 952
    nodesAheadMs: -8082
    serverAheadMs: -19142
    hasSecret: true
    onFailure: Rollback
    gate: values
    startsInMs: 6000
    lastGateResult: pass
  events:
    - {do: wait, seconds: 4, action at 3s: retry}
    - {
        do: edit,
        seconds: 15,
        action at 2s: promote,
        action at 6s: approve,
        action at 7s: pause,
        action at 14s: retry
      }
    - {do: wait, seconds: 24, gate at 1s: pass, action at 21s: resume}
    - {do: wait, seconds: 21}
    - {do: bad, seconds: 3}
    - {do: wait, seconds: 16, action at 0s: approve, action at 9s: pause}
    - {do: wait, seconds: 21}
    - {do: wait, seconds: 10}
    - {do: node, seconds: 24}
    - {do: edit, seconds: 15, action at 10s: abort}
    - {do: edit, seconds: 15}
    - {do: wait, seconds: 3, gate at 2s: pass}
    - {do: wait, seconds: 15, gate at 4s: no answer, gate at 13s: fail}
    - {do: wait, seconds: 24, gate at 1s: pass}
    - {do: wait, seconds: 19, gate at 13s: no answer, action at 15s: retry}
    - {do: dependency, seconds: 17}
    - {do: wait, seconds: 20, action at 12s: approve, action at 13s: retry, gate at 13s: pass}
    - {do: edit, seconds: 6}
    - {do: wait, seconds: 17}
    - {do: dependency, seconds: 1}
    - {do: leader, podsLateMs: 0, delaySeconds: 2, isCaughtUp: true, seconds: 18}
    - {do: wait, seconds: 2}
    - {do: leader, podsLateMs: 0, delaySeconds: 2, isCaughtUp: false, seconds: 1}
    - {do: edit, seconds: 5, action at 2s: retry}
    - {do: edit, seconds: 19, action at 14s: approve}
