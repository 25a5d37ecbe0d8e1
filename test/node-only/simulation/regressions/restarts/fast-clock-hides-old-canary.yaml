# A fast clock made a superseded canary seem new, so a second pod got its Secret.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 14%
    replicas: 7
    endsAlone: true
    clockOffsetMs: 368
    nodesAheadMs: -15384
    serverAheadMs: 27209
    hasSecret: true
    startsInMs: 7000
  events:
    - {do: waves, waves: [25%, 100%], maxUnavailable: 55%, seconds: 23}
    - {do: edit, seconds: 11}
    - {do: budget, minAvailable: 5, seconds: 20}
    - {do: slow, seconds: 6}
    - {do: back, seconds: 23}
    - {do: autoscaler, seconds: 17, add at 5s: -1, add at 10s: -1, add at 15s: -1}
    - {do: freeze, seconds: 23, add at 0s: -1, add at 5s: -1, add at 15s: 1, add at 20s: 1}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 37%, seconds: 9, add at 0s: 1, add at 5s: -1}
    - {do: die, isCaughtUp: false, seconds: 4, add at 0s: 1}
    - {do: applied again, seconds: 25, add at 0s: 1, add at 5s: -1, add at 15s: 1, add at 20s: 1}
    - {
        do: leader,
        podsLateMs: 3000,
        delaySeconds: 0,
        isCaughtUp: true,
        seconds: 6,
        add at 0s: 1,
        add at 5s: -1
      }
    - {do: dependency, seconds: 8, add at 5s: -1}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 44%, seconds: 3, add at 0s: 1}
    - {do: dependency, seconds: 20, add at 0s: -1, add at 5s: -1}
    - {do: quota, seconds: 8, add at 0s: 1, add at 5s: -1}
    - {
        do: quota,
        seconds: 25,
        add at 0s: 1,
        add at 5s: -1,
        add at 10s: -1,
        add at 15s: 1,
        add at 20s: -1
      }
    - {
        do: dependency,
        seconds: 23,
        add at 0s: -1,
        add at 5s: -1,
        add at 10s: 1,
        add at 15s: 1,
        add at 20s: -1
      }
    - {do: budget, seconds: 5, add at 0s: 1}
    - {do: node, seconds: 15, add at 0s: 1, add at 5s: -1, add at 10s: 1}
    - {do: rubbish, seconds: 19, add at 0s: 1, add at 5s: -1, add at 10s: -1, add at 15s: 1}
    - {do: budget, minAvailable: 7, seconds: 5, add at 0s: -1}
    - {do: kill, pod: 2, seconds: 9}
    - {do: freeze, seconds: 18, add at 0s: 1, add at 15s: -1}
    - {do: wait, seconds: 8, add at 0s: 1, add at 5s: 1}
    - {do: back, seconds: 7}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 14%
    replicas: 7
    unavailable: 2
    endsAlone: false
    clockOffsetMs: 183
    nodesAheadMs: -22265
    hasSecret: true
    startsInMs: 7000
  events:
    - {do: waves, waves: [25%, 100%], maxUnavailable: 55%, seconds: 23}
    - {do: edit, seconds: 11}
    - {do: budget, minAvailable: 5, seconds: 20}
    - {do: slow, seconds: 6}
    - {do: back, seconds: 23}
    - {do: autoscaler, seconds: 17, add at 5s: -1, add at 10s: -1, add at 15s: -1}
    - {do: freeze, seconds: 23, add at 0s: -1, add at 5s: -1, add at 15s: 1, add at 20s: 1}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 37%, seconds: 9, add at 0s: 1, add at 5s: -1}
    - {do: die, isCaughtUp: false, seconds: 4, add at 0s: 1}
    - {do: applied again, seconds: 25, add at 0s: 1, add at 5s: -1, add at 15s: 1, add at 20s: 1}
    - {
        do: leader,
        podsLateMs: 3000,
        delaySeconds: 0,
        isCaughtUp: true,
        seconds: 6,
        add at 0s: 1,
        add at 5s: -1
      }
    - {do: dependency, seconds: 8, add at 5s: -1}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 44%, seconds: 3, add at 0s: 1}
    - {do: dependency, seconds: 20, add at 0s: -1, add at 5s: -1}
    - {do: quota, seconds: 8, add at 0s: 1, add at 5s: -1}
    - {
        do: quota,
        seconds: 25,
        add at 0s: 1,
        add at 5s: -1,
        add at 10s: -1,
        add at 15s: 1,
        add at 20s: -1
      }
    - {
        do: dependency,
        seconds: 23,
        add at 0s: -1,
        add at 5s: -1,
        add at 10s: 1,
        add at 15s: 1,
        add at 20s: -1
      }
    - {do: budget, seconds: 5, add at 0s: 1}
    - {do: node, seconds: 15, add at 0s: 1, add at 5s: -1, add at 10s: 1}
    - {do: rubbish, seconds: 19, add at 0s: 1, add at 5s: -1, add at 10s: -1, add at 15s: 1}
    - {do: budget, minAvailable: 7, seconds: 5, add at 0s: -1}
    - {do: kill, pod: 2, seconds: 9}
    - {do: freeze, seconds: 18, add at 0s: 1, add at 15s: -1}
    - {do: wait, seconds: 8, add at 0s: 1, add at 5s: 1}
    - {do: back, seconds: 7}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 14%
    replicas: 7
    endsAlone: true
    clockOffsetMs: 368
    nodesAheadMs: -15384
    serverAheadMs: 27209
    hasSecret: true
    startsInMs: 7000
  events:
    - {do: waves, waves: [25%, 100%], maxUnavailable: 55%, seconds: 23}
    - {do: edit, seconds: 11}
    - {do: budget, minAvailable: 5, seconds: 20}
    - {do: slow, seconds: 6}
    - {do: back, seconds: 23}
    - {do: autoscaler, seconds: 17, add at 5s: -1, add at 10s: -1, add at 15s: -1}
    - {do: freeze, seconds: 23, add at 0s: -1, add at 5s: -1, add at 15s: 1, add at 20s: 1}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 37%, seconds: 9, add at 0s: 1, add at 5s: -1}
    - {do: die, isCaughtUp: false, seconds: 4, add at 0s: 1}
    - {do: applied again, seconds: 25, add at 0s: 1, add at 5s: -1, add at 15s: 1, add at 20s: 1}
    - {
        do: leader,
        podsLateMs: 3000,
        delaySeconds: 0,
        isCaughtUp: true,
        seconds: 6,
        add at 0s: 1,
        add at 5s: -1
      }
    - {do: dependency, seconds: 8, add at 5s: -1}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 44%, seconds: 3, add at 0s: 1}
    - {do: dependency, seconds: 20, add at 0s: -1, add at 5s: -1}
    - {do: quota, seconds: 8, add at 0s: 1, add at 5s: -1}
    - {
        do: quota,
        seconds: 25,
        add at 0s: 1,
        add at 5s: -1,
        add at 10s: -1,
        add at 15s: 1,
        add at 20s: -1
      }
    - {
        do: dependency,
        seconds: 23,
        add at 0s: -1,
        add at 5s: -1,
        add at 10s: 1,
        add at 15s: 1,
        add at 20s: -1
      }
    - {do: budget, seconds: 5, add at 0s: 1}
    - {do: node, seconds: 15, add at 0s: 1, add at 5s: -1, add at 10s: 1}
    - {do: rubbish, seconds: 19, add at 0s: 1, add at 5s: -1, add at 10s: -1, add at 15s: 1}
    - {do: budget, minAvailable: 7, seconds: 5, add at 0s: -1}
    - {do: kill, pod: 2, seconds: 9}
    - {do: freeze, seconds: 18, add at 0s: 1, add at 15s: -1}
    - {do: wait, seconds: 8, add at 0s: 1, add at 5s: 1}
    - {do: back, seconds: 7}

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: [1]
    maxUnavailable: 14%
    replicas: 7
    endsAlone: true
    clockOffsetMs: 368
    nodesAheadMs: -15384
    serverAheadMs: 27209
    hasSecret: true
    onFailure: Rollback
    gate: errors
    startsInMs: 7000
    lastGateResult: no answer
  events:
    - {
        do: waves,
        waves: [25%, 100%],
        approvals: [100%],
        maxUnavailable: 55%,
        seconds: 23,
        gate at 20s: pass
      }
    - {do: edit, seconds: 1}
    - {do: wait, seconds: 11, gate at 3s: pass}
    - {do: edit, seconds: 16, action at 1s: approve, action at 12s: pause}
    - {do: edit, seconds: 16, gate at 9s: pass, action at 11s: resume}
    - {do: wait, seconds: 20, gate at 4s: pass, gate at 6s: pass}
    - {do: edit, seconds: 4}
    - {do: back, seconds: 5, action at 1s: approve}
    - {do: wait, seconds: 23}
    - {do: wait, seconds: 22}
    - {do: rubbish, seconds: 13}
    - {do: back, seconds: 9, action at 3s: retry, action at 4s: promote fully}
    - {do: edit, seconds: 7}
    - {do: edit, seconds: 20, action at 6s: resume}
    - {do: wait, seconds: 5}
    - {do: edit, seconds: 17}
    - {do: wait, seconds: 25}
    - {do: wait, seconds: 21, gate at 12s: fail}
    - {do: scale, replicas: 3, seconds: 9, gate at 7s: pass}
    - {do: wait, seconds: 19, gate at 6s: no answer}
    - {do: wait, seconds: 2}
    - {do: die, isCaughtUp: false, seconds: 4, gate at 0s: pass}
    - {do: wait, seconds: 18, action at 1s: resume}
    - {
        do: applied again,
        seconds: 25,
        action at 2s: promote,
        gate at 7s: no answer,
        gate at 9s: pass,
        action at 12s: retry,
        action at 19s: approve
      }
    - {do: wait, seconds: 18, action at 16s: retry, action at 17s: resume}
