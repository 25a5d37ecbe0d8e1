# Stable is broken, and only a fix ends the rollback or the renewal.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 6%
    replicas: 8
    endsAlone: false
    clockOffsetMs: 849
    nodesAheadMs: -27172
    hasSecret: false
    startsInMs: 1000
  events:
    - {do: dependency, seconds: 10}
    - {do: wait, seconds: 12}
    - {do: die, isCaughtUp: true, seconds: 8}
    - {do: wait, seconds: 7}
    - {do: quota, seconds: 9}
    - {do: rubbish, seconds: 8}
    - {do: rubbish, seconds: 16}
    - {do: wait, seconds: 13}
    - {do: renew, seconds: 17}
    - {do: wait, seconds: 10}
    - {do: die, isCaughtUp: true, seconds: 14}
    - {do: rubbish, seconds: 11}
    - {do: edit, seconds: 8}
    - {do: slow, seconds: 10}
    - {do: dependency, seconds: 5}
    - {do: applied again, seconds: 18}
    - {do: dependency, seconds: 12}
    - {do: dependency, seconds: 19}
    - {do: wait, seconds: 8}
    - {do: node, seconds: 23}
    - {do: scale, replicas: 0, seconds: 19}
    - {do: wait, seconds: 7}
    - {do: autoscaler, seconds: 12, add at 0s: 1, add at 5s: 1, add at 10s: -1}
    - {do: dependency, seconds: 2}
    - {do: node, seconds: 17, add at 0s: 1, add at 5s: 1, add at 10s: -1, add at 15s: 1}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 6%
    replicas: 8
    unavailable: 4
    endsAlone: false
    clockOffsetMs: 467
    nodesAheadMs: 19956
    hasSecret: true
    startsInMs: 5000
  events:
    - {do: webhook, seconds: 25}
    - {do: node, seconds: 9}
    - {do: die, isCaughtUp: true, seconds: 24}
    - {do: scale, replicas: 3, seconds: 9}
    - {do: rubbish, seconds: 8}
    - {do: rubbish, seconds: 16}
    - {do: wait, seconds: 13}
    - {do: renew, seconds: 17}
    - {do: wait, seconds: 10}
    - {do: die, isCaughtUp: true, seconds: 14}
    - {do: rubbish, seconds: 11}
    - {do: edit, seconds: 8}
    - {do: slow, seconds: 10}
    - {do: dependency, seconds: 5}
    - {do: applied again, seconds: 18}
    - {do: dependency, seconds: 12}
    - {do: dependency, seconds: 19}
    - {do: wait, seconds: 8}
    - {do: node, seconds: 23}
    - {do: scale, replicas: 0, seconds: 19}
    - {do: wait, seconds: 7}
    - {do: autoscaler, seconds: 12, add at 0s: 1, add at 5s: 1, add at 10s: -1}
    - {do: dependency, seconds: 2}
    - {do: node, seconds: 17, add at 0s: 1, add at 5s: 1, add at 10s: -1, add at 15s: 1}
    - {do: waves, waves: [100%], maxUnavailable: 56%, seconds: 23, add at 15s: -1, add at 20s: -1}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 6%
    replicas: 8
    endsAlone: false
    clockOffsetMs: 849
    nodesAheadMs: -27172
    hasSecret: false
    startsInMs: 1000
  events:
    - {do: dependency, seconds: 10}
    - {do: wait, seconds: 12}
    - {do: die, isCaughtUp: true, seconds: 8}
    - {do: wait, seconds: 7}
    - {do: quota, seconds: 9}
    - {do: rubbish, seconds: 8}
    - {do: rubbish, seconds: 16}
    - {do: wait, seconds: 13}
    - {do: renew, seconds: 17}
    - {do: wait, seconds: 10}
    - {do: die, isCaughtUp: true, seconds: 14}
    - {do: rubbish, seconds: 11}
    - {do: edit, seconds: 8}
    - {do: slow, seconds: 10}
    - {do: dependency, seconds: 5}
    - {do: applied again, seconds: 18}
    - {do: dependency, seconds: 12}
    - {do: dependency, seconds: 19}
    - {do: wait, seconds: 8}
    - {do: node, seconds: 23}
    - {do: scale, replicas: 0, seconds: 19}
    - {do: wait, seconds: 7}
    - {do: autoscaler, seconds: 12, add at 0s: 1, add at 5s: 1, add at 10s: -1}
    - {do: dependency, seconds: 2}
    - {do: node, seconds: 17, add at 0s: 1, add at 5s: 1, add at 10s: -1, add at 15s: 1}

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: [50%]
    maxUnavailable: 6%
    replicas: 8
    endsAlone: false
    clockOffsetMs: 849
    nodesAheadMs: -27172
    hasSecret: false
    onFailure: Pause
    gate: values
    startsInMs: 1000
    lastGateResult: pass
  events:
    - {do: dependency, seconds: 10, gate at 9s: pass}
    - {do: wait, seconds: 25, action at 2s: promote fully}
    - {do: node, seconds: 9}
    - {do: wait, seconds: 8}
    - {do: wait, seconds: 7}
    - {do: quota, seconds: 9}
    - {do: edit, seconds: 18, gate at 4s: fail}
    - {do: wait, seconds: 8, gate at 2s: pass, gate at 7s: pass}
    - {do: wait, seconds: 18, gate at 6s: no answer, gate at 16s: fail}
    - {do: renew, seconds: 25, gate at 5s: no answer, action at 8s: resume}
    - {do: dependency, seconds: 16}
    - {do: wait, seconds: 17, gate at 3s: no answer}
    - {do: wait, seconds: 23}
    - {do: leader, podsLateMs: 0, delaySeconds: 0, isCaughtUp: false, seconds: 9}
    - {do: dependency, seconds: 17, action at 11s: retry}
    - {do: edit, seconds: 11, gate at 1s: pass, gate at 7s: pass}
    - {do: wait, seconds: 1}
    - {do: wait, seconds: 8, action at 2s: retry, gate at 7s: pass}
    - {do: wait, seconds: 4}
    - {do: edit, seconds: 10, action at 1s: retry}
    - {do: dependency, seconds: 5, gate at 1s: fail}
    - {do: edit, seconds: 19, gate at 12s: pass}
    - {do: wait, seconds: 18, gate at 5s: pass, action at 13s: retry}
    - {do: dependency, seconds: 12, action at 0s: resume, gate at 9s: no answer}
    - {do: wait, seconds: 15, gate at 2s: fail, action at 8s: resume}
