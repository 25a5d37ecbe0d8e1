# A successor within its `minReadySeconds` did not count against the surge.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 42%
    replicas: 5
    endsAlone: true
    clockOffsetMs: 735
    nodesAheadMs: 26876
    serverAheadMs: 10576
    hasSecret: true
    startsInMs: 7000
  events:
    - {do: autoscaler, seconds: 19, add at 5s: -1, add at 10s: -1, add at 15s: -1}
    - {
        do: die,
        isCaughtUp: true,
        seconds: 17,
        add at 0s: -1,
        add at 5s: 1,
        add at 10s: -1,
        add at 15s: -1
      }
    - {do: wait, seconds: 5, add at 0s: 1}
    - {do: edit, seconds: 23, add at 0s: 1, add at 5s: -1, add at 20s: 1}
    - {do: quota, seconds: 3, add at 0s: 1}
    - {
        do: waves,
        waves: [25%, 100%],
        maxUnavailable: 3%,
        seconds: 23,
        add at 0s: 1,
        add at 5s: -1,
        add at 10s: -1,
        add at 15s: 1,
        add at 20s: -1
      }
    - {do: renew, seconds: 20, add at 0s: 1, add at 5s: 1, add at 10s: -1, add at 15s: -1}
    - {do: dependency, seconds: 11, add at 0s: 1, add at 5s: 1, add at 10s: -1}
    - {do: wait, seconds: 1}
    - {do: node, seconds: 6, add at 0s: 1}
    - {do: renew, seconds: 18, add at 0s: -1, add at 5s: -1, add at 10s: -1, add at 15s: -1}
    - {do: edit, seconds: 4, add at 0s: 1}
    - {do: dependency, seconds: 5, add at 0s: 1}
    - {do: autoscaler, seconds: 18}
    - {do: wait, seconds: 11}
    - {do: wait, seconds: 13}
    - {do: rubbish, seconds: 24}
    - {do: rubbish, seconds: 10}
    - {do: edit, seconds: 2}
    - {do: slow, seconds: 11}
    - {do: renew, seconds: 18}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 94%, seconds: 1}
    - {do: dependency, seconds: 13}
    - {do: bad, seconds: 15}
    - {do: wait, seconds: 18}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 42%
    replicas: 5
    unavailable: 1
    endsAlone: false
    clockOffsetMs: 437
    serverAheadMs: 10576
    hasSecret: true
    startsInMs: 7000
  events:
    - {do: autoscaler, seconds: 19, add at 5s: -1, add at 10s: -1, add at 15s: -1}
    - {
        do: die,
        isCaughtUp: true,
        seconds: 17,
        add at 0s: -1,
        add at 5s: 1,
        add at 10s: -1,
        add at 15s: -1
      }
    - {do: wait, seconds: 5, add at 0s: 1}
    - {do: edit, seconds: 23, add at 0s: 1, add at 5s: -1, add at 20s: 1}
    - {do: quota, seconds: 3, add at 0s: 1}
    - {
        do: waves,
        waves: [25%, 100%],
        maxUnavailable: 3%,
        seconds: 23,
        add at 0s: 1,
        add at 5s: -1,
        add at 10s: -1,
        add at 15s: 1,
        add at 20s: -1
      }
    - {do: renew, seconds: 20, add at 0s: 1, add at 5s: 1, add at 10s: -1, add at 15s: -1}
    - {do: dependency, seconds: 11, add at 0s: 1, add at 5s: 1, add at 10s: -1}
    - {do: wait, seconds: 1}
    - {do: node, seconds: 6, add at 0s: 1}
    - {do: renew, seconds: 18, add at 0s: -1, add at 5s: -1, add at 10s: -1, add at 15s: -1}
    - {do: edit, seconds: 4, add at 0s: 1}
    - {do: dependency, seconds: 5, add at 0s: 1}
    - {do: autoscaler, seconds: 18}
    - {do: wait, seconds: 11}
    - {do: wait, seconds: 13}
    - {do: rubbish, seconds: 24}
    - {do: rubbish, seconds: 10}
    - {do: edit, seconds: 2}
    - {do: slow, seconds: 11}
    - {do: renew, seconds: 18}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 94%, seconds: 1}
    - {do: dependency, seconds: 13}
    - {do: bad, seconds: 15}
    - {do: wait, seconds: 18}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 42%
    replicas: 5
    endsAlone: true
    clockOffsetMs: 735
    nodesAheadMs: 26876
    serverAheadMs: 10576
    hasSecret: true
    startsInMs: 7000
  events:
    - {do: autoscaler, seconds: 19, add at 5s: -1, add at 10s: -1, add at 15s: -1}
    - {
        do: die,
        isCaughtUp: true,
        seconds: 17,
        add at 0s: -1,
        add at 5s: 1,
        add at 10s: -1,
        add at 15s: -1
      }
    - {do: wait, seconds: 5, add at 0s: 1}
    - {do: edit, seconds: 23, add at 0s: 1, add at 5s: -1, add at 20s: 1}
    - {do: quota, seconds: 3, add at 0s: 1}
    - {
        do: waves,
        waves: [25%, 100%],
        maxUnavailable: 3%,
        seconds: 23,
        add at 0s: 1,
        add at 5s: -1,
        add at 10s: -1,
        add at 15s: 1,
        add at 20s: -1
      }
    - {do: renew, seconds: 20, add at 0s: 1, add at 5s: 1, add at 10s: -1, add at 15s: -1}
    - {do: dependency, seconds: 11, add at 0s: 1, add at 5s: 1, add at 10s: -1}
    - {do: wait, seconds: 1}
    - {do: node, seconds: 6, add at 0s: 1}
    - {do: renew, seconds: 18, add at 0s: -1, add at 5s: -1, add at 10s: -1, add at 15s: -1}
    - {do: edit, seconds: 4, add at 0s: 1}
    - {do: dependency, seconds: 5, add at 0s: 1}
    - {do: autoscaler, seconds: 18}
    - {do: wait, seconds: 11}
    - {do: wait, seconds: 13}
    - {do: rubbish, seconds: 24}
    - {do: rubbish, seconds: 10}
    - {do: edit, seconds: 2}
    - {do: slow, seconds: 11}
    - {do: renew, seconds: 18}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 94%, seconds: 1}
    - {do: dependency, seconds: 13}
    - {do: bad, seconds: 15}
    - {do: wait, seconds: 18}

with actions:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    approvals: []
    maxUnavailable: 42%
    replicas: 5
    endsAlone: true
    clockOffsetMs: 735
    nodesAheadMs: 26876
    serverAheadMs: 10576
    hasSecret: true
    onFailure: Pause
    gate: values
    startsInMs: 7000
    lastGateResult: pass
  events:
    - {do: edit, seconds: 22, action at 5s: abort}
    - {do: applied again, seconds: 11}
    - {do: kill, pod: 1, seconds: 4}
    - {do: wait, seconds: 8}
    - {do: wait, seconds: 17, action at 13s: approve}
    - {do: wait, seconds: 4, action at 0s: resume}
    - {do: autoscaler, seconds: 9, add at 0s: -1, action at 2s: retry, add at 5s: 1}
    - {do: wait, seconds: 5, add at 0s: 1, action at 2s: approve}
    - {do: wait, seconds: 2, add at 0s: 1}
    - {do: edit, seconds: 24, add at 0s: -1, action at 4s: promote fully, add at 15s: 1}
    - {do: wait, seconds: 3, add at 0s: 1}
    - {
        do: wait,
        seconds: 21,
        add at 0s: -1,
        add at 5s: -1,
        add at 10s: 1,
        action at 12s: pause,
        action at 14s: approve,
        add at 15s: 1,
        gate at 18s: no answer,
        add at 20s: -1
      }
    - {
        do: die,
        isCaughtUp: true,
        seconds: 25,
        add at 0s: -1,
        add at 10s: 1,
        add at 15s: 1,
        add at 20s: 1
      }
    - {do: die, isCaughtUp: false, seconds: 7}
    - {
        do: applied again,
        seconds: 23,
        add at 0s: -1,
        action at 2s: resume,
        add at 5s: 1,
        add at 10s: -1,
        gate at 10s: pass,
        action at 22s: resume
      }
    - {do: edit, seconds: 6, add at 0s: 1}
    - {
        do: renew,
        seconds: 18,
        add at 0s: -1,
        add at 5s: -1,
        add at 10s: -1,
        action at 11s: retry,
        add at 15s: -1,
        action at 15s: abort
      }
    - {do: edit, seconds: 4, add at 0s: 1, action at 1s: approve}
    - {do: dependency, seconds: 5, add at 0s: 1, gate at 4s: pass}
    - {do: autoscaler, seconds: 18, action at 12s: pause, action at 16s: resume}
    - {do: wait, seconds: 11, action at 10s: resume}
    - {do: edit, seconds: 25, action at 1s: promote fully, action at 2s: retry}
    - {do: dependency, seconds: 17, gate at 4s: pass, gate at 8s: no answer}
    - {
        do: wait,
        seconds: 24,
        action at 4s: retry,
        gate at 4s: fail,
        action at 6s: abort,
        action at 12s: approve,
        gate at 18s: pass
      }
    - {do: rubbish, seconds: 10, action at 8s: promote fully}
