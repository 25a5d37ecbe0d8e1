# An edit and a renewal waited for each other.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 12%
    replicas: 6
    endsAlone: true
    clockOffsetMs: 547
    serverAheadMs: -22942
    hasSecret: false
    startsInMs: 2000
  events:
    - {do: bad, seconds: 17}
    - {do: die, isCaughtUp: false, seconds: 9}
    - {do: back, seconds: 1}
    - {do: rubbish, seconds: 16}
    - {do: bad, seconds: 9}
    - {do: applied again, seconds: 12}
    - {do: scale, replicas: 5, seconds: 12}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 10%, seconds: 17}
    - {do: budget, minAvailable: 0, seconds: 20}
    - {do: leader, podsLateMs: 3000, delaySeconds: 0, isCaughtUp: false, seconds: 20}
    - {do: node, seconds: 19}
    - {do: dependency, seconds: 23}
    - {do: wait, seconds: 13}
    - {do: edit, seconds: 21}
    - {do: rubbish, seconds: 14}
    - {do: applied again, seconds: 22}
    - {do: applied again, seconds: 7}
    - {do: budget, seconds: 18}
    - {do: die, isCaughtUp: true, seconds: 14}
    - {do: wait, seconds: 9}
    - {do: kill, pod: 0, seconds: 9}
    - {do: bad, seconds: 11}
    - {do: back, seconds: 3}
    - {do: node, seconds: 20}
    - {do: scale, replicas: 2, seconds: 12}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 12%
    replicas: 6
    unavailable: 2
    endsAlone: true
    clockOffsetMs: 643
    nodesAheadMs: -22942
    hasSecret: true
    startsInMs: 0
  events:
    - {do: renew, seconds: 8}
    - {do: die, isCaughtUp: false, seconds: 5}
    - {do: edit, seconds: 18}
    - {do: renew, seconds: 3}
    - {do: die, isCaughtUp: false, seconds: 19}
    - {do: node, seconds: 7}
    - {do: dependency, seconds: 12}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 10%, seconds: 17}
    - {do: budget, minAvailable: 0, seconds: 20}
    - {do: leader, podsLateMs: 0, delaySeconds: 2, isCaughtUp: true, seconds: 20}
    - {do: node, seconds: 19}
    - {do: dependency, seconds: 23}
    - {do: wait, seconds: 13}
    - {do: edit, seconds: 21}
    - {do: rubbish, seconds: 14}
    - {do: applied again, seconds: 22}
    - {do: applied again, seconds: 7}
    - {do: budget, seconds: 18}
    - {do: die, isCaughtUp: false, seconds: 14}
    - {do: wait, seconds: 9}
    - {do: kill, pod: 0, seconds: 9}
    - {do: bad, seconds: 11}
    - {do: back, seconds: 3}
    - {do: node, seconds: 20}
    - {do: scale, replicas: 2, seconds: 12}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 12%
    replicas: 6
    endsAlone: true
    clockOffsetMs: 547
    serverAheadMs: -22942
    hasSecret: false
    startsInMs: 2000
  events:
    - {do: bad, seconds: 17}
    - {do: die, isCaughtUp: false, seconds: 9}
    - {do: back, seconds: 1}
    - {do: rubbish, seconds: 16}
    - {do: bad, seconds: 9}
    - {do: applied again, seconds: 12}
    - {do: scale, replicas: 5, seconds: 12}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 10%, seconds: 17}
    - {do: budget, minAvailable: 0, seconds: 20}
    - {do: leader, podsLateMs: 3000, delaySeconds: 0, isCaughtUp: false, seconds: 20}
    - {do: node, seconds: 19}
    - {do: dependency, seconds: 23}
    - {do: wait, seconds: 13}
    - {do: edit, seconds: 21}
    - {do: rubbish, seconds: 14}
    - {do: applied again, seconds: 22}
    - {do: applied again, seconds: 7}
    - {do: budget, seconds: 18}
    - {do: die, isCaughtUp: true, seconds: 14}
    - {do: wait, seconds: 9}
    - {do: kill, pod: 0, seconds: 9}
    - {do: bad, seconds: 11}
    - {do: back, seconds: 3}
    - {do: node, seconds: 20}
    - {do: scale, replicas: 2, seconds: 12}

with actions:
  settings:
    kind: StatefulSet
    waves: [1, 50%, 100%]
    approvals: [1]
    maxUnavailable: 12%
    replicas: 6
    endsAlone: true
    clockOffsetMs: 547
    serverAheadMs: -22942
    hasSecret: false
    onFailure: Pause
    gate: job
    startsInMs: 2000
    lastGateResult: pass
  events:
    - {do: wait, seconds: 3}
    - {do: edit, seconds: 17, gate at 2s: pass, action at 13s: approve}
    - {do: wait, seconds: 8}
    - {
        do: die,
        isCaughtUp: false,
        seconds: 5,
        action at 3s: resume,
        gate at 3s: pass,
        action at 4s: retry
      }
    - {do: wait, seconds: 1}
    - {do: edit, seconds: 18, gate at 3s: pass, action at 12s: promote fully}
    - {
        do: wait,
        seconds: 16,
        action at 1s: undo,
        undo to at 1s: 0,
        gate at 9s: pass,
        gate at 11s: no answer
      }
    - {do: edit, seconds: 3}
    - {do: wait, seconds: 9}
    - {do: wait, seconds: 19, action at 3s: abort, gate at 10s: pass}
    - {do: wait, seconds: 12, gate at 10s: fail}
    - {do: wait, seconds: 7, gate at 6s: no answer}
    - {do: dependency, seconds: 12}
    - {do: waves, waves: [25%, 100%], approvals: [], maxUnavailable: 10%, seconds: 17}
    - {do: budget, minAvailable: 0, seconds: 20}
    - {do: wait, seconds: 9}
    - {
        do: edit,
        seconds: 20,
        action at 5s: promote,
        action at 6s: undo,
        undo to at 6s: 0,
        action at 10s: approve,
        gate at 15s: no answer,
        action at 16s: retry
      }
    - {do: node, seconds: 19, action at 5s: promote, action at 6s: promote, action at 18s: pause}
    - {do: edit, seconds: 14}
    - {
        do: wait,
        seconds: 23,
        gate at 0s: pass,
        action at 11s: promote,
        action at 12s: retry,
        action at 13s: retry,
        action at 22s: resume
      }
    - {do: wait, seconds: 13, action at 10s: approve}
    - {do: edit, seconds: 21, gate at 1s: no answer, action at 5s: promote, gate at 16s: pass}
    - {do: wait, seconds: 18}
    - {do: dependency, seconds: 19, gate at 0s: pass, action at 13s: promote, action at 17s: resume}
    - {do: edit, seconds: 22, action at 1s: promote, action at 15s: pause}
