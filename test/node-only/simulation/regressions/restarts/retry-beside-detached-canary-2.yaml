# A retry began beside a detached canary that was not Ready.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 39%
    replicas: 6
    endsAlone: true
    minReadyMs: 1000
    clockOffsetMs: 223
    nodesAheadMs: -27359
    hasSecret: true
    startsInMs: 2000
  events:
    - {do: autoscaler, seconds: 24, add at 0s: 1, add at 5s: 1, add at 15s: 1}
    - {do: kill, pod: 8, seconds: 14, add at 0s: 1, add at 5s: -1, add at 10s: -1}
    - {do: webhook, seconds: 9, add at 0s: 1}
    - {do: dependency, seconds: 14, add at 0s: -1, add at 5s: 1, add at 10s: -1}
    - {
        do: leader,
        podsLateMs: 2000,
        delaySeconds: 3,
        isCaughtUp: true,
        seconds: 25,
        add at 3s: -1,
        add at 8s: 1,
        add at 13s: 1,
        add at 18s: -1,
        add at 23s: -1
      }
    - {do: wait, seconds: 20, add at 0s: -1}
    - {do: kill, pod: 4, seconds: 21, add at 5s: 1, add at 10s: -1, add at 15s: 1, add at 20s: 1}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 6%, seconds: 8, add at 0s: 1}
    - {do: bad, seconds: 23, add at 0s: -1, add at 5s: -1, add at 15s: -1}
    - {do: edit, seconds: 14, add at 5s: -1, add at 10s: 1}
    - {do: bad, seconds: 25, add at 0s: 1, add at 15s: 1, add at 20s: -1}
    - {do: wait, seconds: 18, add at 0s: -1, add at 10s: -1}
    - {do: edit, seconds: 8, add at 0s: -1, add at 5s: 1}
    - {do: edit, seconds: 4, add at 0s: 1}
    - {do: wait, seconds: 18, add at 0s: -1, add at 5s: -1, add at 10s: 1, add at 15s: -1}
    - {do: rubbish, seconds: 10, add at 0s: 1, add at 5s: 1}
    - {do: edit, seconds: 7, add at 0s: 1, add at 5s: 1}
    - {do: kill, pod: 6, seconds: 9, add at 0s: 1}
    - {do: edit, seconds: 2, add at 0s: -1}
    - {do: back, seconds: 24, add at 0s: -1, add at 5s: -1, add at 10s: -1, add at 15s: -1}
    - {do: wait, seconds: 8, add at 0s: 1, add at 5s: -1}
    - {do: wait, seconds: 25, add at 0s: 1, add at 5s: -1, add at 10s: 1}
    - {do: bad, seconds: 16, add at 0s: -1}
    - {do: quota, seconds: 23, add at 0s: 1, add at 5s: -1, add at 15s: -1}
    - {
        do: waves,
        waves: [100%],
        maxUnavailable: 42%,
        seconds: 18,
        add at 0s: 1,
        add at 5s: 1,
        add at 10s: 1,
        add at 15s: 1
      }

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 39%
    replicas: 6
    unavailable: 2
    endsAlone: true
    minReadyMs: 4000
    clockOffsetMs: 99
    nodesAheadMs: 10292
    serverAheadMs: -16489
    hasSecret: false
    startsInMs: 8000
  events:
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 66%, seconds: 24}
    - {do: dependency, seconds: 6}
    - {do: wait, seconds: 14}
    - {do: wait, seconds: 6}
    - {do: bad, seconds: 10}
    - {do: leader, podsLateMs: 2000, delaySeconds: 3, isCaughtUp: true, seconds: 20}
    - {do: dependency, seconds: 13}
    - {do: dependency, seconds: 4}
    - {do: rubbish, seconds: 8}
    - {do: leader, podsLateMs: 1000, delaySeconds: 1, isCaughtUp: true, seconds: 25}
    - {do: edit, seconds: 19}
    - {do: rubbish, seconds: 8}
    - {do: edit, seconds: 25}
    - {do: freeze, seconds: 3}
    - {do: dependency, seconds: 10}
    - {do: webhook, seconds: 7}
    - {do: rubbish, seconds: 21}
    - {do: webhook, seconds: 24}
    - {do: die, isCaughtUp: false, seconds: 23}
    - {do: wait, seconds: 21}
    - {do: wait, seconds: 2}
    - {do: scale, replicas: 6, seconds: 14}
    - {do: bad, seconds: 23}
    - {do: die, isCaughtUp: false, seconds: 8}
    - {do: dependency, seconds: 8}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 39%
    replicas: 6
    endsAlone: true
    minReadyMs: 1000
    clockOffsetMs: 223
    nodesAheadMs: -27359
    hasSecret: true
    startsInMs: 2000
  events:
    - {do: autoscaler, seconds: 24, add at 0s: 1, add at 5s: 1, add at 15s: 1}
    - {do: kill, pod: 8, seconds: 14, add at 0s: 1, add at 5s: -1, add at 10s: -1}
    - {do: webhook, seconds: 9, add at 0s: 1}
    - {do: dependency, seconds: 14, add at 0s: -1, add at 5s: 1, add at 10s: -1}
    - {
        do: leader,
        podsLateMs: 2000,
        delaySeconds: 3,
        isCaughtUp: true,
        seconds: 25,
        add at 3s: -1,
        add at 8s: 1,
        add at 13s: 1,
        add at 18s: -1,
        add at 23s: -1
      }
    - {do: wait, seconds: 20, add at 0s: -1}
    - {do: kill, pod: 4, seconds: 21, add at 5s: 1, add at 10s: -1, add at 15s: 1, add at 20s: 1}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 6%, seconds: 8, add at 0s: 1}
    - {do: bad, seconds: 23, add at 0s: -1, add at 5s: -1, add at 15s: -1}
    - {do: edit, seconds: 14, add at 5s: -1, add at 10s: 1}
    - {do: bad, seconds: 25, add at 0s: 1, add at 15s: 1, add at 20s: -1}
    - {do: wait, seconds: 18, add at 0s: -1, add at 10s: -1}
    - {do: edit, seconds: 8, add at 0s: -1, add at 5s: 1}
    - {do: edit, seconds: 4, add at 0s: 1}
    - {do: wait, seconds: 18, add at 0s: -1, add at 5s: -1, add at 10s: 1, add at 15s: -1}
    - {do: rubbish, seconds: 10, add at 0s: 1, add at 5s: 1}
    - {do: edit, seconds: 7, add at 0s: 1, add at 5s: 1}
    - {do: kill, pod: 6, seconds: 9, add at 0s: 1}
    - {do: edit, seconds: 2, add at 0s: -1}
    - {do: back, seconds: 24, add at 0s: -1, add at 5s: -1, add at 10s: -1, add at 15s: -1}
    - {do: wait, seconds: 8, add at 0s: 1, add at 5s: -1}
    - {do: wait, seconds: 25, add at 0s: 1, add at 5s: -1, add at 10s: 1}
    - {do: bad, seconds: 16, add at 0s: -1}
    - {do: quota, seconds: 23, add at 0s: 1, add at 5s: -1, add at 15s: -1}
    - {
        do: waves,
        waves: [100%],
        maxUnavailable: 42%,
        seconds: 18,
        add at 0s: 1,
        add at 5s: 1,
        add at 10s: 1,
        add at 15s: 1
      }

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: [100%]
    maxUnavailable: 39%
    replicas: 6
    endsAlone: true
    minReadyMs: 1000
    clockOffsetMs: 223
    nodesAheadMs: -27359
    hasSecret: true
    onFailure: Rollback
    gate: errors
    startsInMs: 2000
    lastGateResult: fail
  events:
    - {do: wait, seconds: 22, action at 15s: promote}
    - {do: wait, seconds: 24, gate at 15s: fail}
    - {do: edit, seconds: 21, action at 15s: approve}
    - {do: wait, seconds: 17}
    - {
        do: edit,
        seconds: 24,
        gate at 10s: no answer,
        gate at 17s: pass,
        gate at 18s: fail,
        gate at 20s: fail,
        action at 23s: approve
      }
    - {do: dependency, seconds: 6, action at 2s: resume, action at 5s: promote fully}
    - {do: wait, seconds: 25, gate at 15s: pass, gate at 19s: fail}
    - {do: wait, seconds: 14, gate at 13s: pass}
    - {do: wait, seconds: 6}
    - {do: wait, seconds: 3}
    - {do: wait, seconds: 10}
    - {do: wait, seconds: 9}
    - {do: wait, seconds: 20}
    - {do: wait, seconds: 13}
    - {do: wait, seconds: 13, action at 5s: retry}
    - {do: dependency, seconds: 4, action at 0s: approve}
    - {do: rubbish, seconds: 8, action at 4s: promote, action at 7s: promote}
    - {do: wait, seconds: 10, gate at 0s: no answer}
    - {do: wait, seconds: 25}
    - {do: edit, seconds: 19, action at 11s: undo, undo to at 11s: 1}
    - {do: rubbish, seconds: 8, gate at 6s: pass}
    - {do: edit, seconds: 25, action at 17s: abort}
    - {do: wait, seconds: 20, action at 17s: approve, gate at 19s: pass}
    - {do: wait, seconds: 3}
    - {do: wait, seconds: 15}
