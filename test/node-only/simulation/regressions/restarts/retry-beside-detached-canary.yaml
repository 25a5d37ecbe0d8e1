# A retry began beside a detached canary that was not Ready.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 19%
    replicas: 5
    endsAlone: true
    minReadyMs: 8000
    clockOffsetMs: 646
    serverAheadMs: -7772
    hasSecret: false
    startsInMs: 5000
  events:
    - {do: edit, seconds: 8}
    - {do: leader, podsLateMs: 4000, delaySeconds: 2, isCaughtUp: false, seconds: 11}
    - {do: bad, seconds: 23}
    - {do: budget, minAvailable: 0, seconds: 2}
    - {do: quota, seconds: 22}
    - {do: budget, seconds: 16}
    - {do: dependency, seconds: 21}
    - {do: webhook, seconds: 24}
    - {do: wait, seconds: 15}
    - {do: rubbish, seconds: 25}
    - {do: die, isCaughtUp: true, seconds: 17}
    - {do: rubbish, seconds: 6}
    - {do: back, seconds: 14}
    - {do: die, isCaughtUp: false, seconds: 17}
    - {do: budget, minAvailable: 4, seconds: 24}
    - {do: kill, pod: 0, seconds: 21}
    - {do: quota, seconds: 5}
    - {do: webhook, seconds: 16}
    - {do: wait, seconds: 24}
    - {do: webhook, seconds: 14}
    - {do: leader, podsLateMs: 2000, delaySeconds: 3, isCaughtUp: false, seconds: 12}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 53%, seconds: 21}
    - {do: die, isCaughtUp: false, seconds: 15}
    - {do: back, seconds: 23}
    - {do: budget, seconds: 3}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 19%
    replicas: 5
    unavailable: 1
    endsAlone: true
    clockOffsetMs: 646
    serverAheadMs: -7772
    hasSecret: false
    startsInMs: 5000
  events:
    - {do: edit, seconds: 8}
    - {do: leader, podsLateMs: 4000, delaySeconds: 2, isCaughtUp: false, seconds: 11}
    - {do: bad, seconds: 23}
    - {do: budget, minAvailable: 0, seconds: 2}
    - {do: quota, seconds: 22}
    - {do: budget, seconds: 16}
    - {do: dependency, seconds: 21}
    - {do: webhook, seconds: 24}
    - {do: wait, seconds: 15}
    - {do: rubbish, seconds: 25}
    - {do: die, isCaughtUp: true, seconds: 17}
    - {do: rubbish, seconds: 6}
    - {do: back, seconds: 14}
    - {do: die, isCaughtUp: false, seconds: 17}
    - {do: budget, minAvailable: 4, seconds: 24}
    - {do: kill, pod: 0, seconds: 21}
    - {do: quota, seconds: 5}
    - {do: webhook, seconds: 16}
    - {do: wait, seconds: 24}
    - {do: webhook, seconds: 14}
    - {do: leader, podsLateMs: 2000, delaySeconds: 3, isCaughtUp: false, seconds: 12}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 53%, seconds: 21}
    - {do: die, isCaughtUp: false, seconds: 15}
    - {do: back, seconds: 23}
    - {do: budget, seconds: 3}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 19%
    replicas: 5
    endsAlone: true
    minReadyMs: 8000
    clockOffsetMs: 646
    serverAheadMs: -7772
    hasSecret: false
    startsInMs: 5000
  events:
    - {do: edit, seconds: 8}
    - {do: leader, podsLateMs: 4000, delaySeconds: 2, isCaughtUp: false, seconds: 11}
    - {do: bad, seconds: 23}
    - {do: budget, minAvailable: 0, seconds: 2}
    - {do: quota, seconds: 22}
    - {do: budget, seconds: 16}
    - {do: dependency, seconds: 21}
    - {do: webhook, seconds: 24}
    - {do: wait, seconds: 15}
    - {do: rubbish, seconds: 25}
    - {do: die, isCaughtUp: true, seconds: 17}
    - {do: rubbish, seconds: 6}
    - {do: back, seconds: 14}
    - {do: die, isCaughtUp: false, seconds: 17}
    - {do: budget, minAvailable: 4, seconds: 24}
    - {do: kill, pod: 0, seconds: 21}
    - {do: quota, seconds: 5}
    - {do: webhook, seconds: 16}
    - {do: wait, seconds: 24}
    - {do: webhook, seconds: 14}
    - {do: leader, podsLateMs: 2000, delaySeconds: 3, isCaughtUp: false, seconds: 12}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 53%, seconds: 21}
    - {do: die, isCaughtUp: false, seconds: 15}
    - {do: back, seconds: 23}
    - {do: budget, seconds: 3}

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: []
    maxUnavailable: 19%
    replicas: 5
    endsAlone: true
    minReadyMs: 8000
    clockOffsetMs: 646
    serverAheadMs: -7772
    hasSecret: false
    onFailure: Rollback
    gate: answers
    startsInMs: 5000
    lastGateResult: fail
  events:
    - {do: edit, seconds: 3}
    - {do: die, isCaughtUp: false, seconds: 9}
    - {do: quota, seconds: 3, action at 0s: approve}
    - {
        do: wait,
        seconds: 23,
        action at 8s: retry,
        action at 15s: undo,
        undo to at 15s: 0,
        gate at 19s: no answer
      }
    - {do: edit, seconds: 15, action at 3s: approve, action at 10s: promote fully}
    - {do: edit, seconds: 2}
    - {do: quota, seconds: 22, gate at 9s: pass, action at 20s: promote}
    - {do: budget, minAvailable: 5, seconds: 14}
    - {
        do: autoscaler,
        seconds: 11,
        add at 0s: 1,
        action at 4s: abort,
        add at 5s: 1,
        action at 9s: promote
      }
    - {
        do: wait,
        seconds: 18,
        add at 0s: 1,
        action at 2s: retry,
        add at 5s: -1,
        gate at 7s: pass,
        add at 10s: 1,
        add at 15s: 1
      }
    - {
        do: wait,
        seconds: 6,
        add at 0s: -1,
        action at 4s: retry,
        action at 5s: promote,
        gate at 5s: pass
      }
    - {do: wait, seconds: 8, add at 0s: 1}
    - {
        do: dependency,
        seconds: 24,
        add at 0s: -1,
        add at 5s: -1,
        action at 6s: approve,
        gate at 8s: fail,
        add at 10s: 1,
        action at 15s: promote,
        action at 18s: approve,
        add at 20s: -1
      }
    - {do: edit, seconds: 10, add at 5s: 1, action at 7s: promote, action at 8s: resume}
    - {do: wait, seconds: 11, gate at 10s: fail}
    - {
        do: waves,
        waves: [1, 2, 3, 100%],
        approvals: [2, 3],
        maxUnavailable: 53%,
        seconds: 21,
        add at 0s: -1,
        add at 10s: -1,
        add at 15s: 1
      }
    - {do: edit, seconds: 3, add at 0s: 1}
    - {
        do: waves,
        waves: [100%],
        approvals: [100%],
        maxUnavailable: 75%,
        seconds: 17,
        add at 0s: 1,
        gate at 1s: pass,
        add at 5s: -1,
        add at 10s: -1,
        action at 15s: resume
      }
    - {do: edit, seconds: 1, add at 0s: 1}
    - {do: edit, seconds: 9, add at 0s: 1, add at 5s: 1}
    - {
        do: webhook,
        seconds: 25,
        add at 0s: 1,
        action at 4s: promote,
        add at 5s: 1,
        gate at 7s: fail
      }
    - {do: wait, seconds: 3, add at 0s: 1}
    - {
        do: edit,
        seconds: 25,
        add at 0s: -1,
        add at 10s: -1,
        add at 15s: -1,
        add at 20s: 1,
        gate at 21s: no answer
      }
    - {
        do: edit,
        seconds: 15,
        add at 0s: 1,
        action at 4s: retry,
        add at 5s: -1,
        action at 9s: resume
      }
    - {do: wait, seconds: 9, action at 8s: promote}
