# A rollout without a way back needs a fix, although enough pods serve.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 72%
    replicas: 2
    endsAlone: false
    clockOffsetMs: 956
    hasSecret: false
    startsInMs: 5000
  events:
    - {do: wait, seconds: 1}
    - {do: dependency, seconds: 1}
    - {do: applied again, seconds: 1}
    - {do: freeze, seconds: 2}
    - {do: die, isCaughtUp: true, seconds: 19}
    - {do: applied again, seconds: 21}
    - {do: dependency, seconds: 9}
    - {do: renew, seconds: 24}
    - {do: dependency, seconds: 8}
    - {do: edit, seconds: 22}
    - {do: waves, waves: [100%], maxUnavailable: 90%, seconds: 10}
    - {do: kill, pod: 1, seconds: 25}
    - {do: scale, replicas: 7, seconds: 25}
    - {do: scale, replicas: 7, seconds: 4}
    - {do: budget, minAvailable: 8, seconds: 17}
    - {do: quota, seconds: 22}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 32%, seconds: 20}
    - {do: freeze, seconds: 21}
    - {do: leader, podsLateMs: 4000, delaySeconds: 2, isCaughtUp: true, seconds: 4}
    - {do: edit, seconds: 8}
    - {do: webhook, seconds: 3}
    - {do: kill, pod: 3, seconds: 4}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 47%, seconds: 18}
    - {do: autoscaler, seconds: 2, add at 0s: 1}
    - {do: wait, seconds: 2, add at 0s: 1}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 72%
    replicas: 2
    unavailable: 3
    endsAlone: false
    clockOffsetMs: 878
    hasSecret: false
    startsInMs: 8000
  events:
    - {do: edit, seconds: 15}
    - {do: edit, seconds: 19}
    - {do: edit, seconds: 20}
    - {do: edit, seconds: 8}
    - {do: applied again, seconds: 18}
    - {do: waves, waves: [100%], maxUnavailable: 33%, seconds: 17}
    - {do: wait, seconds: 13}
    - {do: die, isCaughtUp: true, seconds: 1}
    - {do: autoscaler, seconds: 21, add at 0s: 1, add at 5s: 1, add at 15s: -1, add at 20s: 1}
    - {do: wait, seconds: 7, add at 0s: 1, add at 5s: 1}
    - {do: scale, replicas: 7, seconds: 4}
    - {do: wait, seconds: 17, add at 5s: 1, add at 10s: 1, add at 15s: -1}
    - {do: die, isCaughtUp: false, seconds: 20, add at 0s: 1, add at 5s: 1, add at 15s: -1}
    - {do: edit, seconds: 8, add at 5s: -1}
    - {do: kill, pod: 4, seconds: 4, add at 0s: 1}
    - {do: wait, seconds: 12, add at 0s: 1, add at 5s: 1, add at 10s: -1}
    - {do: wait, seconds: 23, add at 0s: -1, add at 5s: 1, add at 15s: -1, add at 20s: 1}
    - {do: wait, seconds: 20, add at 0s: -1, add at 5s: -1, add at 10s: 1, add at 15s: -1}
    - {do: bad, seconds: 16, add at 0s: -1, add at 10s: 1, add at 15s: -1}
    - {do: autoscaler, seconds: 5}
    - {do: applied again, seconds: 13}
    - {do: autoscaler, seconds: 3, add at 0s: -1}
    - {
        do: die,
        isCaughtUp: false,
        seconds: 21,
        add at 0s: -1,
        add at 10s: -1,
        add at 15s: 1,
        add at 20s: -1
      }
    - {do: waves, waves: [100%], maxUnavailable: 11%, seconds: 5}
    - {do: bad, seconds: 1, add at 0s: -1}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 72%
    replicas: 2
    endsAlone: false
    clockOffsetMs: 956
    hasSecret: false
    startsInMs: 5000
  events:
    - {do: wait, seconds: 1}
    - {do: dependency, seconds: 1}
    - {do: applied again, seconds: 1}
    - {do: freeze, seconds: 2}
    - {do: die, isCaughtUp: true, seconds: 19}
    - {do: applied again, seconds: 21}
    - {do: dependency, seconds: 9}
    - {do: renew, seconds: 24}
    - {do: dependency, seconds: 8}
    - {do: edit, seconds: 22}
    - {do: waves, waves: [100%], maxUnavailable: 90%, seconds: 10}
    - {do: kill, pod: 1, seconds: 25}
    - {do: scale, replicas: 7, seconds: 25}
    - {do: scale, replicas: 7, seconds: 4}
    - {do: budget, minAvailable: 8, seconds: 17}
    - {do: quota, seconds: 22}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 32%, seconds: 20}
    - {do: freeze, seconds: 21}
    - {do: leader, podsLateMs: 4000, delaySeconds: 2, isCaughtUp: true, seconds: 4}
    - {do: edit, seconds: 8}
    - {do: webhook, seconds: 3}
    - {do: kill, pod: 3, seconds: 4}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 47%, seconds: 18}
    - {do: autoscaler, seconds: 2, add at 0s: 1}
    - {do: wait, seconds: 2, add at 0s: 1}

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: []
    maxUnavailable: 72%
    replicas: 2
    endsAlone: false
    clockOffsetMs: 956
    hasSecret: false
    onFailure: Rollback
    gate: values
    startsInMs: 5000
    lastGateResult: pass
  events:
    - {do: wait, seconds: 1}
    - {do: wait, seconds: 15, gate at 4s: no answer, gate at 5s: fail}
    - {do: edit, seconds: 1}
    - {do: wait, seconds: 19, gate at 3s: pass}
    - {do: edit, seconds: 20, gate at 14s: pass}
    - {do: edit, seconds: 2, action at 1s: promote fully}
    - {do: wait, seconds: 8}
    - {do: edit, seconds: 19, gate at 16s: pass}
    - {do: applied again, seconds: 21, action at 15s: abort}
    - {do: edit, seconds: 15, action at 2s: approve, gate at 6s: pass, gate at 9s: no answer}
    - {do: die, isCaughtUp: true, seconds: 17}
    - {do: wait, seconds: 24, action at 9s: retry, action at 21s: abort}
    - {do: dependency, seconds: 8}
    - {do: edit, seconds: 22, action at 8s: promote fully, action at 11s: resume, gate at 12s: pass}
    - {do: wait, seconds: 21}
    - {do: applied again, seconds: 23, gate at 5s: pass, action at 12s: retry}
    - {do: webhook, seconds: 6}
    - {do: wait, seconds: 23}
    - {do: wait, seconds: 7}
    - {do: wait, seconds: 21}
    - {do: wait, seconds: 25, action at 13s: pause}
    - {do: wait, seconds: 7}
    - {do: wait, seconds: 21}
    - {do: slow, seconds: 16, action at 6s: retry}
    - {do: wait, seconds: 17, action at 5s: promote fully, gate at 7s: pass}
