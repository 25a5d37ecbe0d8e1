# A pod that one renewal had not cured was left out of the next one.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 30%
    replicas: 7
    endsAlone: false
    clockOffsetMs: 277
    nodesAheadMs: 18169
    hasSecret: true
    startsInMs: 4000
  events:
    - {do: leader, podsLateMs: 4000, delaySeconds: 3, isCaughtUp: false, seconds: 20}
    - {do: edit, seconds: 12}
    - {do: quota, seconds: 12}
    - {do: edit, seconds: 14}
    - {do: back, seconds: 20}
    - {do: dependency, seconds: 19}
    - {do: budget, minAvailable: 6, seconds: 24}
    - {do: wait, seconds: 10}
    - {do: slow, seconds: 11}
    - {do: edit, seconds: 3}
    - {do: wait, seconds: 4}
    - {do: edit, seconds: 5}
    - {do: slow, seconds: 12}
    - {do: rubbish, seconds: 3}
    - {do: autoscaler, seconds: 4}
    - {do: slow, seconds: 25, add at 10s: 1, add at 15s: -1, add at 20s: -1}
    - {
        do: leader,
        podsLateMs: 1000,
        delaySeconds: 3,
        isCaughtUp: false,
        seconds: 24,
        add at 8s: -1,
        add at 13s: 1,
        add at 18s: -1,
        add at 23s: -1
      }
    - {do: applied again, seconds: 2, add at 0s: -1}
    - {do: dependency, seconds: 10, add at 5s: 1}
    - {do: rubbish, seconds: 9, add at 5s: -1}
    - {do: quota, seconds: 8, add at 0s: -1}
    - {do: wait, seconds: 17, add at 15s: 1}
    - {do: wait, seconds: 7, add at 0s: 1, add at 5s: 1}
    - {do: back, seconds: 9, add at 0s: -1}
    - {do: dependency, seconds: 5}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 30%
    replicas: 7
    unavailable: 4
    endsAlone: false
    minReadyMs: 1000
    clockOffsetMs: 802
    serverAheadMs: 3242
    hasSecret: true
    startsInMs: 7000
  events:
    - {do: edit, seconds: 12}
    - {do: quota, seconds: 12}
    - {do: edit, seconds: 14}
    - {do: back, seconds: 20}
    - {do: dependency, seconds: 19}
    - {do: budget, minAvailable: 6, seconds: 24}
    - {do: wait, seconds: 10}
    - {do: slow, seconds: 11}
    - {do: edit, seconds: 3}
    - {do: wait, seconds: 4}
    - {do: edit, seconds: 5}
    - {do: slow, seconds: 12}
    - {do: rubbish, seconds: 3}
    - {do: autoscaler, seconds: 4}
    - {do: slow, seconds: 25, add at 10s: 1, add at 15s: -1, add at 20s: -1}
    - {
        do: leader,
        podsLateMs: 4000,
        delaySeconds: 3,
        isCaughtUp: false,
        seconds: 24,
        add at 8s: -1,
        add at 13s: 1,
        add at 18s: -1,
        add at 23s: -1
      }
    - {do: applied again, seconds: 2, add at 0s: -1}
    - {do: dependency, seconds: 10, add at 5s: 1}
    - {do: rubbish, seconds: 9, add at 5s: -1}
    - {do: quota, seconds: 8, add at 0s: -1}
    - {do: wait, seconds: 17, add at 15s: 1}
    - {do: wait, seconds: 7, add at 0s: 1, add at 5s: 1}
    - {do: back, seconds: 9, add at 0s: -1}
    - {do: dependency, seconds: 5}
    - {do: kill, pod: 0, seconds: 12, add at 5s: -1}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 30%
    replicas: 7
    endsAlone: false
    clockOffsetMs: 277
    nodesAheadMs: 18169
    hasSecret: true
    startsInMs: 4000
  events:
    - {do: leader, podsLateMs: 4000, delaySeconds: 3, isCaughtUp: false, seconds: 20}
    - {do: edit, seconds: 12}
    - {do: quota, seconds: 12}
    - {do: edit, seconds: 14}
    - {do: back, seconds: 20}
    - {do: dependency, seconds: 19}
    - {do: budget, minAvailable: 6, seconds: 24}
    - {do: wait, seconds: 10}
    - {do: slow, seconds: 11}
    - {do: edit, seconds: 3}
    - {do: wait, seconds: 4}
    - {do: edit, seconds: 5}
    - {do: slow, seconds: 12}
    - {do: rubbish, seconds: 3}
    - {do: autoscaler, seconds: 4}
    - {do: slow, seconds: 25, add at 10s: 1, add at 15s: -1, add at 20s: -1}
    - {
        do: leader,
        podsLateMs: 1000,
        delaySeconds: 3,
        isCaughtUp: false,
        seconds: 24,
        add at 8s: -1,
        add at 13s: 1,
        add at 18s: -1,
        add at 23s: -1
      }
    - {do: applied again, seconds: 2, add at 0s: -1}
    - {do: dependency, seconds: 10, add at 5s: 1}
    - {do: rubbish, seconds: 9, add at 5s: -1}
    - {do: quota, seconds: 8, add at 0s: -1}
    - {do: wait, seconds: 17, add at 15s: 1}
    - {do: wait, seconds: 7, add at 0s: 1, add at 5s: 1}
    - {do: back, seconds: 9, add at 0s: -1}
    - {do: dependency, seconds: 5}

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: [50%, 100%]
    maxUnavailable: 30%
    replicas: 7
    endsAlone: false
    clockOffsetMs: 277
    nodesAheadMs: 18169
    hasSecret: true
    onFailure: Rollback
    gate: values
    startsInMs: 4000
    lastGateResult: fail
  events:
    - {
        do: leader,
        podsLateMs: 4000,
        delaySeconds: 3,
        isCaughtUp: false,
        seconds: 20,
        action at 17s: retry
      }
    - {do: edit, seconds: 12}
    - {do: quota, seconds: 12, action at 0s: undo, undo to at 0s: 0}
    - {do: wait, seconds: 2}
    - {do: dependency, seconds: 5}
    - {do: wait, seconds: 20}
    - {do: wait, seconds: 13, gate at 10s: pass}
    - {do: wait, seconds: 19}
    - {do: wait, seconds: 16}
    - {do: edit, seconds: 19}
    - {do: wait, seconds: 23}
    - {do: wait, seconds: 10, gate at 8s: pass}
    - {do: wait, seconds: 4}
    - {do: quota, seconds: 1}
    - {do: bad, seconds: 23, gate at 5s: pass, gate at 10s: no answer, action at 16s: abort}
    - {do: slow, seconds: 2}
    - {do: wait, seconds: 5, action at 2s: approve}
    - {do: slow, seconds: 12, gate at 2s: pass, gate at 4s: no answer}
    - {do: edit, seconds: 17, action at 5s: resume, gate at 14s: no answer}
    - {do: wait, seconds: 3}
    - {
        do: edit,
        seconds: 22,
        action at 4s: promote fully,
        action at 13s: pause,
        action at 19s: promote,
        action at 20s: retry
      }
    - {do: wait, seconds: 4}
    - {do: wait, seconds: 17, gate at 8s: fail}
    - {do: wait, seconds: 4}
    - {do: wait, seconds: 25, action at 20s: promote fully}
