# A pod beyond a StatefulSet's new size hid a missing pod.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 96%
    replicas: 3
    endsAlone: false
    clockOffsetMs: 767
    serverAheadMs: 8387
    hasSecret: true
    startsInMs: 5000
  events:
    - {do: leader, podsLateMs: 4000, delaySeconds: 3, isCaughtUp: false, seconds: 16}
    - {do: slow, seconds: 8}
    - {do: autoscaler, seconds: 15}
    - {do: applied again, seconds: 1, add at 0s: -1}
    - {do: edit, seconds: 16, add at 0s: 1, add at 10s: 1, add at 15s: 1}
    - {do: kill, pod: 1, seconds: 3, add at 0s: 1}
    - {do: kill, pod: 1, seconds: 11, add at 0s: 1, add at 5s: 1, add at 10s: 1}
    - {do: renew, seconds: 1, add at 0s: -1}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 86%, seconds: 7}
    - {do: die, isCaughtUp: false, seconds: 12, add at 0s: 1, add at 10s: -1}
    - {do: renew, seconds: 22, add at 0s: 1, add at 5s: 1, add at 10s: 1, add at 20s: 1}
    - {do: scale, replicas: 4, seconds: 19, add at 15s: -1}
    - {do: scale, replicas: 4, seconds: 10, add at 5s: 1}
    - {
        do: leader,
        podsLateMs: 3000,
        delaySeconds: 2,
        isCaughtUp: true,
        seconds: 10,
        add at 2s: -1,
        add at 7s: 1
      }
    - {
        do: leader,
        podsLateMs: 1000,
        delaySeconds: 2,
        isCaughtUp: true,
        seconds: 12,
        add at 7s: -1,
        add at 12s: -1
      }
    - {do: autoscaler, seconds: 25}
    - {do: webhook, seconds: 8}
    - {do: rubbish, seconds: 11}
    - {do: kill, pod: 1, seconds: 22}
    - {do: die, isCaughtUp: true, seconds: 10}
    - {do: edit, seconds: 19}
    - {do: autoscaler, seconds: 2}
    - {do: freeze, seconds: 18, add at 0s: 1, add at 5s: -1, add at 10s: -1, add at 15s: -1}
    - {
        do: applied again,
        seconds: 22,
        add at 0s: 1,
        add at 10s: -1,
        add at 15s: -1,
        add at 20s: -1
      }
    - {
        do: waves,
        waves: [1, 2, 3, 100%],
        maxUnavailable: 93%,
        seconds: 10,
        add at 0s: 1,
        add at 5s: 1
      }

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 96%
    replicas: 3
    unavailable: 3
    endsAlone: false
    clockOffsetMs: 654
    nodesAheadMs: 8387
    serverAheadMs: 4338
    hasSecret: true
    startsInMs: 5000
  events:
    - {do: slow, seconds: 8}
    - {do: autoscaler, seconds: 15}
    - {do: applied again, seconds: 1, add at 0s: -1}
    - {do: edit, seconds: 16, add at 0s: 1, add at 10s: 1, add at 15s: 1}
    - {do: kill, pod: 1, seconds: 3, add at 0s: 1}
    - {do: kill, pod: 0, seconds: 11, add at 0s: 1, add at 5s: 1, add at 10s: 1}
    - {do: renew, seconds: 1, add at 0s: -1}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 86%, seconds: 7}
    - {do: die, isCaughtUp: false, seconds: 12, add at 0s: 1, add at 10s: -1}
    - {do: renew, seconds: 22, add at 0s: 1, add at 5s: 1, add at 10s: 1, add at 20s: 1}
    - {do: scale, replicas: 4, seconds: 19, add at 15s: -1}
    - {do: scale, replicas: 4, seconds: 10, add at 5s: 1}
    - {
        do: leader,
        podsLateMs: 3000,
        delaySeconds: 2,
        isCaughtUp: false,
        seconds: 10,
        add at 2s: -1,
        add at 7s: 1
      }
    - {
        do: leader,
        podsLateMs: 3000,
        delaySeconds: 2,
        isCaughtUp: true,
        seconds: 12,
        add at 7s: -1,
        add at 12s: -1
      }
    - {do: autoscaler, seconds: 25}
    - {do: webhook, seconds: 8}
    - {do: rubbish, seconds: 11}
    - {do: kill, pod: 1, seconds: 22}
    - {do: die, isCaughtUp: true, seconds: 10}
    - {do: edit, seconds: 19}
    - {do: autoscaler, seconds: 2}
    - {do: freeze, seconds: 18, add at 0s: 1, add at 5s: -1, add at 10s: -1, add at 15s: -1}
    - {
        do: applied again,
        seconds: 22,
        add at 0s: 1,
        add at 10s: -1,
        add at 15s: -1,
        add at 20s: -1
      }
    - {
        do: waves,
        waves: [1, 2, 3, 100%],
        maxUnavailable: 93%,
        seconds: 10,
        add at 0s: 1,
        add at 5s: 1
      }
    - {do: back, seconds: 15, add at 0s: -1, add at 5s: 1, add at 10s: 1}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 96%
    replicas: 3
    endsAlone: false
    clockOffsetMs: 767
    serverAheadMs: 8387
    hasSecret: true
    startsInMs: 5000
  events:
    - {do: leader, podsLateMs: 4000, delaySeconds: 3, isCaughtUp: false, seconds: 16}
    - {do: slow, seconds: 8}
    - {do: autoscaler, seconds: 15}
    - {do: applied again, seconds: 1, add at 0s: -1}
    - {do: edit, seconds: 16, add at 0s: 1, add at 10s: 1, add at 15s: 1}
    - {do: kill, pod: 1, seconds: 3, add at 0s: 1}
    - {do: kill, pod: 0, seconds: 11, add at 0s: 1, add at 5s: 1, add at 10s: 1}
    - {do: renew, seconds: 1, add at 0s: -1}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 86%, seconds: 7}
    - {do: die, isCaughtUp: false, seconds: 12, add at 0s: 1, add at 10s: -1}
    - {do: renew, seconds: 22, add at 0s: 1, add at 5s: 1, add at 10s: 1, add at 20s: 1}
    - {do: scale, replicas: 4, seconds: 19, add at 15s: -1}
    - {do: scale, replicas: 4, seconds: 10, add at 5s: 1}
    - {
        do: leader,
        podsLateMs: 3000,
        delaySeconds: 2,
        isCaughtUp: true,
        seconds: 10,
        add at 2s: -1,
        add at 7s: 1
      }
    - {
        do: leader,
        podsLateMs: 1000,
        delaySeconds: 2,
        isCaughtUp: true,
        seconds: 12,
        add at 7s: -1,
        add at 12s: -1
      }
    - {do: autoscaler, seconds: 25}
    - {do: webhook, seconds: 8}
    - {do: rubbish, seconds: 11}
    - {do: kill, pod: 1, seconds: 22}
    - {do: die, isCaughtUp: true, seconds: 10}
    - {do: edit, seconds: 19}
    - {do: autoscaler, seconds: 2}
    - {do: freeze, seconds: 18, add at 0s: 1, add at 5s: -1, add at 10s: -1, add at 15s: -1}
    - {
        do: applied again,
        seconds: 22,
        add at 0s: 1,
        add at 10s: -1,
        add at 15s: -1,
        add at 20s: -1
      }
    - {
        do: waves,
        waves: [1, 2, 3, 100%],
        maxUnavailable: 93%,
        seconds: 10,
        add at 0s: 1,
        add at 5s: 1
      }

with actions:
  settings:
    kind: StatefulSet
    waves: [1, 50%, 100%]
    approvals: [50%]
    maxUnavailable: 96%
    replicas: 3
    endsAlone: false
    clockOffsetMs: 767
    serverAheadMs: 8387
    hasSecret: true
    onFailure: Pause
    gate: job
    startsInMs: 5000
    lastGateResult: fail
  events:
    - {
        do: leader,
        podsLateMs: 4000,
        delaySeconds: 3,
        isCaughtUp: false,
        seconds: 16,
        gate at 4s: pass,
        action at 7s: promote
      }
    - {do: wait, seconds: 5}
    - {do: edit, seconds: 8, gate at 7s: pass}
    - {do: wait, seconds: 21}
    - {do: wait, seconds: 15}
    - {do: edit, seconds: 13, action at 11s: approve}
    - {do: wait, seconds: 12, gate at 0s: pass}
    - {do: edit, seconds: 15}
    - {do: edit, seconds: 19}
    - {do: wait, seconds: 1}
    - {do: edit, seconds: 7}
    - {do: edit, seconds: 16, action at 5s: pause}
    - {do: wait, seconds: 18, action at 7s: retry}
    - {do: edit, seconds: 13}
    - {do: wait, seconds: 22, action at 2s: undo, undo to at 2s: 0}
    - {do: wait, seconds: 23, action at 4s: pause, gate at 14s: pass}
    - {do: wait, seconds: 6}
    - {do: wait, seconds: 9, action at 8s: pause}
    - {do: edit, seconds: 3}
    - {do: wait, seconds: 21, action at 4s: retry, action at 14s: retry}
    - {do: edit, seconds: 6, action at 4s: undo, undo to at 4s: 0}
    - {do: wait, seconds: 5}
    - {do: wait, seconds: 11}
    - {
        do: autoscaler,
        seconds: 21,
        add at 0s: 1,
        add at 10s: -1,
        add at 15s: -1,
        add at 20s: 1,
        gate at 20s: fail
      }
    - {do: edit, seconds: 3, add at 0s: 1}
