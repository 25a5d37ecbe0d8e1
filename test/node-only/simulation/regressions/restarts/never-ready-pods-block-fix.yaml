# Pods that never got Ready on stable blocked every fix.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 73%
    replicas: 8
    endsAlone: false
    clockOffsetMs: 538
    nodesAheadMs: 5178
    serverAheadMs: -16823
    hasSecret: true
    startsInMs: 3000
  events:
    - {do: dependency, seconds: 4}
    - {do: dependency, seconds: 18}
    - {do: scale, replicas: 0, seconds: 18}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 13%, seconds: 5}
    - {do: budget, minAvailable: 2, seconds: 12}
    - {do: slow, seconds: 16}
    - {do: scale, replicas: 1, seconds: 21}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 53%, seconds: 25}
    - {do: quota, seconds: 16}
    - {do: edit, seconds: 8}
    - {do: node, seconds: 16}
    - {do: dependency, seconds: 7}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 59%, seconds: 6}
    - {do: edit, seconds: 15}
    - {do: autoscaler, seconds: 19, add at 5s: 1, add at 10s: 1, add at 15s: 1}
    - {do: quota, seconds: 4}
    - {do: slow, seconds: 18, add at 0s: 1, add at 5s: 1, add at 10s: -1, add at 15s: -1}
    - {do: wait, seconds: 24, add at 0s: 1, add at 5s: 1, add at 20s: -1}
    - {
        do: scale,
        replicas: 2,
        seconds: 21,
        add at 0s: 1,
        add at 5s: -1,
        add at 15s: -1,
        add at 20s: 1
      }
    - {
        do: leader,
        podsLateMs: 1000,
        delaySeconds: 2,
        isCaughtUp: true,
        seconds: 14,
        add at 2s: -1,
        add at 12s: -1
      }
    - {do: wait, seconds: 14, add at 0s: -1, add at 5s: 1, add at 10s: -1}
    - {do: slow, seconds: 21, add at 10s: -1, add at 20s: -1}
    - {do: edit, seconds: 4, add at 0s: 1}
    - {do: wait, seconds: 10, add at 0s: -1, add at 5s: -1}
    - {do: dependency, seconds: 15, add at 0s: 1, add at 5s: 1}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 73%
    replicas: 8
    unavailable: 3
    endsAlone: true
    clockOffsetMs: 400
    serverAheadMs: -16823
    hasSecret: true
    startsInMs: 3000
  events:
    - {do: dependency, seconds: 4}
    - {do: dependency, seconds: 18}
    - {do: scale, replicas: 0, seconds: 18}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 13%, seconds: 5}
    - {do: budget, minAvailable: 2, seconds: 12}
    - {do: slow, seconds: 16}
    - {do: scale, replicas: 1, seconds: 21}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 53%, seconds: 25}
    - {do: quota, seconds: 16}
    - {do: edit, seconds: 8}
    - {do: node, seconds: 16}
    - {do: dependency, seconds: 7}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 59%, seconds: 6}
    - {do: edit, seconds: 15}
    - {do: autoscaler, seconds: 19, add at 5s: 1, add at 10s: 1, add at 15s: 1}
    - {do: quota, seconds: 4}
    - {do: slow, seconds: 18, add at 0s: 1, add at 5s: 1, add at 10s: -1, add at 15s: -1}
    - {do: wait, seconds: 24, add at 0s: 1, add at 5s: 1, add at 20s: -1}
    - {
        do: scale,
        replicas: 2,
        seconds: 21,
        add at 0s: 1,
        add at 5s: -1,
        add at 15s: -1,
        add at 20s: 1
      }
    - {
        do: leader,
        podsLateMs: 1000,
        delaySeconds: 2,
        isCaughtUp: true,
        seconds: 14,
        add at 2s: -1,
        add at 12s: -1
      }
    - {do: wait, seconds: 14, add at 0s: -1, add at 5s: 1, add at 10s: -1}
    - {do: slow, seconds: 21, add at 10s: -1, add at 20s: -1}
    - {do: edit, seconds: 4, add at 0s: 1}
    - {do: wait, seconds: 10, add at 0s: -1, add at 5s: -1}
    - {do: dependency, seconds: 15, add at 0s: 1, add at 5s: 1}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 73%
    replicas: 8
    endsAlone: false
    clockOffsetMs: 538
    nodesAheadMs: 5178
    serverAheadMs: -16823
    hasSecret: true
    startsInMs: 3000
  events:
    - {do: dependency, seconds: 4}
    - {do: dependency, seconds: 18}
    - {do: scale, replicas: 0, seconds: 18}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 13%, seconds: 5}
    - {do: budget, minAvailable: 2, seconds: 12}
    - {do: slow, seconds: 16}
    - {do: scale, replicas: 1, seconds: 21}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 53%, seconds: 25}
    - {do: quota, seconds: 16}
    - {do: edit, seconds: 8}
    - {do: node, seconds: 16}
    - {do: dependency, seconds: 7}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 59%, seconds: 6}
    - {do: edit, seconds: 15}
    - {do: autoscaler, seconds: 19, add at 5s: 1, add at 10s: 1, add at 15s: 1}
    - {do: quota, seconds: 4}
    - {do: slow, seconds: 18, add at 0s: 1, add at 5s: 1, add at 10s: -1, add at 15s: -1}
    - {do: wait, seconds: 24, add at 0s: 1, add at 5s: 1, add at 20s: -1}
    - {
        do: scale,
        replicas: 2,
        seconds: 21,
        add at 0s: 1,
        add at 5s: -1,
        add at 15s: -1,
        add at 20s: 1
      }
    - {
        do: leader,
        podsLateMs: 1000,
        delaySeconds: 2,
        isCaughtUp: true,
        seconds: 14,
        add at 2s: -1,
        add at 12s: -1
      }
    - {do: wait, seconds: 14, add at 0s: -1, add at 5s: 1, add at 10s: -1}
    - {do: slow, seconds: 21, add at 10s: -1, add at 20s: -1}
    - {do: edit, seconds: 4, add at 0s: 1}
    - {do: wait, seconds: 10, add at 0s: -1, add at 5s: -1}
    - {do: dependency, seconds: 15, add at 0s: 1, add at 5s: 1}

with actions:
  settings:
    kind: StatefulSet
    waves: [1, 50%, 100%]
    approvals: []
    maxUnavailable: 73%
    replicas: 8
    endsAlone: false
    clockOffsetMs: 538
    nodesAheadMs: 5178
    serverAheadMs: -16823
    hasSecret: true
    onFailure: Pause
    gate: values
    startsInMs: 3000
    lastGateResult: fail
  events:
    - {do: wait, seconds: 15, gate at 13s: pass}
    - {do: wait, seconds: 4}
    - {do: wait, seconds: 14, action at 5s: promote, action at 9s: promote fully}
    - {do: wait, seconds: 18, gate at 9s: fail}
    - {do: wait, seconds: 8}
    - {do: wait, seconds: 3}
    - {do: edit, seconds: 18}
    - {do: waves, waves: [25%, 100%], approvals: [100%], maxUnavailable: 13%, seconds: 5}
    - {do: budget, minAvailable: 2, seconds: 12, gate at 11s: pass}
    - {do: slow, seconds: 16, action at 15s: retry}
    - {
        do: scale,
        replicas: 1,
        seconds: 21,
        gate at 6s: pass,
        action at 8s: approve,
        action at 13s: pause
      }
    - {do: wait, seconds: 20, action at 6s: retry, gate at 8s: pass}
    - {do: edit, seconds: 24, action at 3s: abort, action at 7s: resume}
    - {do: wait, seconds: 14, gate at 6s: pass}
    - {do: edit, seconds: 25, action at 11s: promote, gate at 18s: pass}
    - {do: edit, seconds: 11}
    - {do: wait, seconds: 16}
    - {do: edit, seconds: 8}
    - {do: wait, seconds: 12}
    - {do: renew, seconds: 13, action at 2s: approve, gate at 7s: no answer}
    - {do: wait, seconds: 7, gate at 0s: fail, action at 2s: resume}
    - {
        do: waves,
        waves: [1, 2, 3, 100%],
        approvals: [1, 2],
        maxUnavailable: 59%,
        seconds: 6,
        action at 3s: retry
      }
    - {do: wait, seconds: 1}
    - {do: dependency, seconds: 22, action at 12s: abort}
    - {do: wait, seconds: 19, action at 2s: promote fully}
