# A gate was measured during an outage of all pods.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 24%
    replicas: 2
    endsAlone: true
    minReadyMs: 10000
    clockOffsetMs: 274
    nodesAheadMs: -13850
    hasSecret: true
    startsInMs: 3000
  events:
    - {do: budget, minAvailable: 4, seconds: 4}
    - {do: quota, seconds: 6}
    - {do: rubbish, seconds: 21}
    - {do: dependency, seconds: 5}
    - {do: freeze, seconds: 4}
    - {do: back, seconds: 3}
    - {do: quota, seconds: 3}
    - {do: bad, seconds: 1}
    - {do: wait, seconds: 13}
    - {do: dependency, seconds: 11}
    - {
        do: autoscaler,
        seconds: 21,
        add at 0s: 1,
        add at 5s: -1,
        add at 10s: -1,
        add at 15s: -1,
        add at 20s: -1
      }
    - {do: die, isCaughtUp: false, seconds: 1, add at 0s: -1}
    - {do: back, seconds: 20, add at 5s: 1, add at 10s: -1, add at 15s: 1}
    - {do: slow, seconds: 21, add at 0s: 1, add at 5s: 1, add at 20s: -1}
    - {do: autoscaler, seconds: 6}
    - {do: rubbish, seconds: 6}
    - {do: budget, seconds: 5}
    - {do: dependency, seconds: 6}
    - {do: dependency, seconds: 16}
    - {do: edit, seconds: 14}
    - {do: wait, seconds: 11}
    - {do: renew, seconds: 12}
    - {do: edit, seconds: 14}
    - {do: waves, waves: [100%], maxUnavailable: 52%, seconds: 4}
    - {do: scale, replicas: 4, seconds: 13}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 24%
    replicas: 2
    unavailable: 1
    endsAlone: true
    clockOffsetMs: 274
    nodesAheadMs: -13850
    hasSecret: true
    startsInMs: 3000
  events:
    - {do: budget, minAvailable: 4, seconds: 4}
    - {do: quota, seconds: 6}
    - {do: rubbish, seconds: 21}
    - {do: dependency, seconds: 5}
    - {do: freeze, seconds: 4}
    - {do: back, seconds: 3}
    - {do: quota, seconds: 3}
    - {do: bad, seconds: 1}
    - {do: wait, seconds: 13}
    - {do: dependency, seconds: 11}
    - {
        do: autoscaler,
        seconds: 21,
        add at 0s: 1,
        add at 5s: -1,
        add at 10s: -1,
        add at 15s: -1,
        add at 20s: -1
      }
    - {do: die, isCaughtUp: false, seconds: 1, add at 0s: -1}
    - {do: back, seconds: 20, add at 5s: 1, add at 10s: -1, add at 15s: 1}
    - {do: slow, seconds: 21, add at 0s: 1, add at 5s: 1, add at 20s: -1}
    - {do: autoscaler, seconds: 6}
    - {do: rubbish, seconds: 6}
    - {do: budget, seconds: 5}
    - {do: dependency, seconds: 6}
    - {do: dependency, seconds: 16}
    - {do: edit, seconds: 14}
    - {do: wait, seconds: 11}
    - {do: renew, seconds: 12}
    - {do: edit, seconds: 14}
    - {do: waves, waves: [100%], maxUnavailable: 52%, seconds: 4}
    - {do: scale, replicas: 4, seconds: 13}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 24%
    replicas: 2
    endsAlone: true
    minReadyMs: 10000
    clockOffsetMs: 274
    nodesAheadMs: -13850
    hasSecret: true
    startsInMs: 3000
  events:
    - {do: budget, minAvailable: 4, seconds: 4}
    - {do: quota, seconds: 6}
    - {do: rubbish, seconds: 21}
    - {do: dependency, seconds: 5}
    - {do: freeze, seconds: 4}
    - {do: back, seconds: 3}
    - {do: quota, seconds: 3}
    - {do: bad, seconds: 1}
    - {do: wait, seconds: 13}
    - {do: dependency, seconds: 11}
    - {
        do: autoscaler,
        seconds: 21,
        add at 0s: 1,
        add at 5s: -1,
        add at 10s: -1,
        add at 15s: -1,
        add at 20s: -1
      }
    - {do: die, isCaughtUp: false, seconds: 1, add at 0s: -1}
    - {do: back, seconds: 20, add at 5s: 1, add at 10s: -1, add at 15s: 1}
    - {do: slow, seconds: 21, add at 0s: 1, add at 5s: 1, add at 20s: -1}
    - {do: autoscaler, seconds: 6}
    - {do: rubbish, seconds: 6}
    - {do: budget, seconds: 5}
    - {do: dependency, seconds: 6}
    - {do: dependency, seconds: 16}
    - {do: edit, seconds: 14}
    - {do: wait, seconds: 11}
    - {do: renew, seconds: 12}
    - {do: edit, seconds: 14}
    - {do: waves, waves: [100%], maxUnavailable: 52%, seconds: 4}
    - {do: scale, replicas: 4, seconds: 13}

with actions:
  settings:
    kind: Deployment without a surge
    waves: [1, 50%, 100%]
    approvals: [50%, 100%]
    maxUnavailable: 24%
    replicas: 2
    unavailable: 1
    endsAlone: true
    clockOffsetMs: 274
    nodesAheadMs: -13850
    hasSecret: true
    onFailure: Pause
    gate: job
    startsInMs: 3000
    lastGateResult: pass
  events:
    - {do: wait, seconds: 16}
    - {do: wait, seconds: 13, gate at 4s: fail}
    - {do: wait, seconds: 4}
    - {do: wait, seconds: 11, action at 7s: retry}
    - {do: kill, pod: 1, seconds: 21, action at 8s: approve, action at 17s: approve}
    - {do: wait, seconds: 13}
    - {do: wait, seconds: 5}
    - {do: edit, seconds: 20, action at 2s: resume}
    - {do: edit, seconds: 4}
    - {do: edit, seconds: 5}
    - {do: bad, seconds: 11}
    - {do: bad, seconds: 3}
    - {do: edit, seconds: 1}
    - {do: wait, seconds: 23, gate at 4s: pass, gate at 9s: pass}
    - {do: dependency, seconds: 15}
    - {do: webhook, seconds: 22}
    - {do: wait, seconds: 21, action at 8s: pause}
    - {do: wait, seconds: 8, action at 5s: retry, gate at 7s: pass}
    - {do: wait, seconds: 4, gate at 1s: fail, action at 3s: resume}
    - {do: wait, seconds: 4}
    - {do: slow, seconds: 8}
    - {do: edit, seconds: 1}
    - {do: wait, seconds: 6}
    - {do: freeze, seconds: 9}
    - {do: freeze, seconds: 1}
