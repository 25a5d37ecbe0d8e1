# A renewal superseded the fix, which was waiting for pods that failed on stable.

of a Deployment:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 16%
    replicas: 8
    endsAlone: true
    clockOffsetMs: 616
    nodesAheadMs: 20239
    serverAheadMs: -5133
    hasSecret: true
    startsInMs: 6000
  events:
    - {do: renew, seconds: 25}
    - {do: wait, seconds: 23}
    - {do: budget, minAvailable: 5, seconds: 8}
    - {do: kill, pod: 6, seconds: 18}
    - {do: autoscaler, seconds: 24, add at 0s: 1, add at 5s: -1, add at 15s: 1}
    - {do: bad, seconds: 18, add at 5s: -1, add at 15s: -1}
    - {do: autoscaler, seconds: 10}
    - {do: scale, replicas: 0, seconds: 18}
    - {do: budget, seconds: 24}
    - {do: dependency, seconds: 11}
    - {do: rubbish, seconds: 18}
    - {do: autoscaler, seconds: 21, add at 5s: -1, add at 10s: -1, add at 15s: 1, add at 20s: -1}
    - {do: back, seconds: 4}
    - {do: wait, seconds: 6, add at 5s: 1}
    - {do: renew, seconds: 12, add at 5s: -1, add at 10s: -1}
    - {do: kill, pod: 0, seconds: 15, add at 5s: -1, add at 10s: 1}
    - {do: dependency, seconds: 16}
    - {do: wait, seconds: 14, add at 0s: 1, add at 5s: 1, add at 10s: 1}
    - {do: quota, seconds: 24, add at 0s: 1, add at 5s: 1, add at 10s: -1, add at 20s: -1}
    - {do: autoscaler, seconds: 5}
    - {do: wait, seconds: 21}
    - {do: rubbish, seconds: 20}
    - {do: waves, waves: [100%], maxUnavailable: 61%, seconds: 15}
    - {do: autoscaler, seconds: 14, add at 0s: -1, add at 5s: 1, add at 10s: 1}
    - {do: bad, seconds: 11, add at 0s: 1, add at 5s: 1, add at 10s: 1}

of a Deployment without a surge:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 16%
    replicas: 8
    unavailable: 1
    endsAlone: false
    clockOffsetMs: 186
    serverAheadMs: -5133
    hasSecret: true
    startsInMs: 6000
  events:
    - {do: renew, seconds: 25}
    - {do: wait, seconds: 23}
    - {do: budget, minAvailable: 5, seconds: 8}
    - {do: kill, pod: 6, seconds: 18}
    - {do: autoscaler, seconds: 24, add at 0s: 1, add at 5s: -1, add at 15s: 1}
    - {do: bad, seconds: 18, add at 5s: -1, add at 15s: -1}
    - {do: autoscaler, seconds: 10}
    - {do: scale, replicas: 0, seconds: 18}
    - {do: budget, seconds: 24}
    - {do: dependency, seconds: 11}
    - {do: rubbish, seconds: 18}
    - {do: autoscaler, seconds: 21, add at 5s: -1, add at 10s: -1, add at 15s: 1, add at 20s: -1}
    - {do: back, seconds: 4}
    - {do: wait, seconds: 6, add at 5s: 1}
    - {do: renew, seconds: 12, add at 5s: -1, add at 10s: -1}
    - {do: kill, pod: 0, seconds: 15, add at 5s: -1, add at 10s: 1}
    - {do: dependency, seconds: 16}
    - {do: wait, seconds: 14, add at 0s: 1, add at 5s: 1, add at 10s: 1}
    - {do: quota, seconds: 24, add at 0s: 1, add at 5s: 1, add at 10s: -1, add at 20s: -1}
    - {do: autoscaler, seconds: 5}
    - {do: wait, seconds: 21}
    - {do: rubbish, seconds: 20}
    - {do: waves, waves: [100%], maxUnavailable: 61%, seconds: 15}
    - {do: autoscaler, seconds: 14, add at 0s: -1, add at 5s: 1, add at 10s: 1}
    - {do: bad, seconds: 11, add at 0s: 1, add at 5s: 1, add at 10s: 1}

of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 16%
    replicas: 8
    endsAlone: true
    clockOffsetMs: 616
    nodesAheadMs: 20239
    serverAheadMs: -5133
    hasSecret: true
    startsInMs: 6000
  events:
    - {do: renew, seconds: 25}
    - {do: wait, seconds: 23}
    - {do: budget, minAvailable: 5, seconds: 8}
    - {do: kill, pod: 6, seconds: 18}
    - {do: autoscaler, seconds: 24, add at 0s: 1, add at 5s: -1, add at 15s: 1}
    - {do: bad, seconds: 18, add at 5s: -1, add at 15s: -1}
    - {do: autoscaler, seconds: 10}
    - {do: scale, replicas: 0, seconds: 18}
    - {do: budget, seconds: 24}
    - {do: dependency, seconds: 11}
    - {do: rubbish, seconds: 18}
    - {do: autoscaler, seconds: 21, add at 5s: -1, add at 10s: -1, add at 15s: 1, add at 20s: -1}
    - {do: back, seconds: 4}
    - {do: wait, seconds: 6, add at 5s: 1}
    - {do: renew, seconds: 12, add at 5s: -1, add at 10s: -1}
    - {do: kill, pod: 0, seconds: 15, add at 5s: -1, add at 10s: 1}
    - {do: dependency, seconds: 16}
    - {do: wait, seconds: 14, add at 0s: 1, add at 5s: 1, add at 10s: 1}
    - {do: quota, seconds: 24, add at 0s: 1, add at 5s: 1, add at 10s: -1, add at 20s: -1}
    - {do: autoscaler, seconds: 5}
    - {do: wait, seconds: 21}
    - {do: rubbish, seconds: 20}
    - {do: waves, waves: [100%], maxUnavailable: 61%, seconds: 15}
    - {do: autoscaler, seconds: 14, add at 0s: -1, add at 5s: 1, add at 10s: 1}
    - {do: bad, seconds: 11, add at 0s: 1, add at 5s: 1, add at 10s: 1}

with actions:
  settings:
    kind: StatefulSet
    waves: [1, 50%, 100%]
    approvals: []
    maxUnavailable: 16%
    replicas: 8
    endsAlone: true
    clockOffsetMs: 616
    nodesAheadMs: 20239
    serverAheadMs: -5133
    hasSecret: true
    onFailure: Pause
    gate: job
    startsInMs: 6000
    lastGateResult: pass
  events:
    - {do: renew, seconds: 25}
    - {do: edit, seconds: 23}
    - {do: wait, seconds: 23}
    - {do: budget, minAvailable: 5, seconds: 8, action at 0s: resume, action at 4s: retry}
    - {do: kill, pod: 6, seconds: 18, action at 15s: resume}
    - {
        do: autoscaler,
        seconds: 24,
        add at 0s: 1,
        add at 5s: -1,
        action at 8s: abort,
        add at 15s: 1
      }
    - {do: bad, seconds: 18, add at 5s: -1, add at 15s: -1}
    - {do: autoscaler, seconds: 10, gate at 0s: pass}
    - {do: scale, replicas: 0, seconds: 18, gate at 3s: pass, action at 10s: resume}
    - {do: wait, seconds: 15, gate at 4s: pass, action at 13s: retry}
    - {do: wait, seconds: 24, gate at 18s: fail, action at 23s: abort}
    - {do: dependency, seconds: 11, action at 0s: retry}
    - {do: rubbish, seconds: 18, action at 3s: retry, action at 5s: resume, action at 8s: resume}
    - {
        do: autoscaler,
        seconds: 21,
        action at 4s: pause,
        add at 5s: -1,
        add at 10s: -1,
        action at 12s: resume,
        add at 15s: 1,
        add at 20s: -1
      }
    - {do: back, seconds: 4}
    - {do: wait, seconds: 6, add at 5s: 1}
    - {do: wait, seconds: 17, add at 10s: -1, add at 15s: -1}
    - {do: wait, seconds: 6}
    - {do: dependency, seconds: 6, add at 0s: 1}
    - {do: edit, seconds: 16}
    - {
        do: wait,
        seconds: 23,
        add at 5s: 1,
        action at 9s: approve,
        add at 10s: 1,
        add at 15s: 1,
        action at 18s: resume
      }
    - {
        do: wait,
        seconds: 24,
        add at 0s: 1,
        add at 5s: 1,
        action at 9s: retry,
        add at 10s: -1,
        add at 20s: -1,
        gate at 22s: pass
      }
    - {
        do: edit,
        seconds: 22,
        add at 0s: -1,
        action at 0s: promote,
        gate at 1s: pass,
        add at 5s: 1,
        gate at 8s: pass,
        add at 10s: 1,
        add at 15s: 1,
        action at 15s: promote,
        action at 17s: approve,
        action at 18s: retry,
        add at 20s: 1
      }
    - {
        do: waves,
        waves: [100%],
        approvals: [],
        maxUnavailable: 61%,
        seconds: 15,
        add at 0s: 1,
        action at 1s: resume,
        action at 5s: resume,
        gate at 8s: fail,
        add at 10s: -1
      }
    - {
        do: wait,
        seconds: 22,
        add at 0s: -1,
        action at 0s: approve,
        add at 10s: 1,
        gate at 10s: fail,
        action at 11s: retry,
        add at 15s: 1,
        add at 20s: 1,
        action at 20s: undo,
        undo to at 20s: 2
      }
