# A release is rolled back to a stable target that crashes.

without actions:
  settings:
    releases: WithConfig
    replicas: 7
    kind: Deployment
    strategy: {surge: 2, unavailable: 1}
    hasSidecars: true
    startsInMs: 0
  events:
    - {do: scale, replicas: 3, seconds: 14}
    - {do: bad edit, seconds: 12}
    - {do: checksum, seconds: 35}
    - {do: bad edit, seconds: 36}
    - {do: drain, pod: 2, seconds: 34}
    - {do: drain, pod: 1, seconds: 37}
    - {do: scale, replicas: 0, seconds: 3}
    - {do: wait, seconds: 22}
    - {do: bad edit, seconds: 12}
    - {do: bad edit, seconds: 25}
    - {do: checksum, seconds: 20}
    - {do: drain, pod: 0, seconds: 22}
    - {do: scale, replicas: 2, seconds: 9}
    - {do: template alone, templateDelaySeconds: 1, seconds: 33}

with actions:
  settings:
    releases: WithConfig
    replicas: 7
    kind: Deployment
    strategy: {surge: 2, unavailable: 1}
    hasSidecars: true
    startsInMs: 0
    onFailure: Rollback
    gate: values
  events:
    - {do: scale, replicas: 3, seconds: 14}
    - {do: bad edit, seconds: 12}
    - {
        do: checksum,
        seconds: 35,
        action at 1s: resume,
        action at 3s: promote fully,
        gate at 7s: no answer,
        gate at 11s: fail
      }
    - {do: bad edit, seconds: 36, action at 7s: resume, gate at 25s: pass, gate at 35s: fail}
    - {
        do: drain,
        pod: 2,
        seconds: 34,
        action at 8s: retry,
        action at 10s: approve,
        action at 20s: promote
      }
    - {do: drain, pod: 1, seconds: 37, gate at 25s: fail, gate at 32s: fail, action at 33s: abort}
    - {do: scale, replicas: 0, seconds: 3, gate at 0s: fail}
    - {do: wait, seconds: 22}
    - {do: bad edit, seconds: 12, gate at 5s: pass, action at 9s: resume, gate at 11s: no answer}
    - {do: bad edit, seconds: 25, action at 8s: undo, undo to at 8s: 1}
    - {do: checksum, seconds: 20, action at 4s: pause, action at 5s: promote, gate at 5s: pass}
    - {do: drain, pod: 0, seconds: 22, action at 6s: retry, gate at 7s: pass}
    - {
        do: scale,
        replicas: 2,
        seconds: 9,
        gate at 1s: no answer,
        gate at 2s: pass,
        gate at 8s: pass
      }
    - {
        do: template alone,
        templateDelaySeconds: 1,
        seconds: 33,
        action at 19s: resume,
        action at 23s: abort
      }
