# A release is rolled back to a stable target that crashes.

without actions:
  settings:
    releases: WithConfig
    replicas: 2
    kind: Deployment
    strategy: {surge: 1, unavailable: 1}
    hasSidecars: true
    startsInMs: 2000
  events:
    - {do: bad checksum, templateDelaySeconds: 2, seconds: 15}
    - {do: scale, replicas: 3, seconds: 16}
    - {do: template alone, seconds: 19}
    - {do: checksum, seconds: 20}
    - {do: undo, templateDelaySeconds: 3, seconds: 7}
    - {do: bad edit, seconds: 30}
    - {do: freeze, seconds: 2}
    - {do: scale, replicas: 0, seconds: 31}
    - {do: freeze, seconds: 24}
    - {do: scale, replicas: 7, seconds: 9}
    - {do: drain, pod: 3, seconds: 2}
    - {do: template alone, templateDelaySeconds: 4, seconds: 8}
    - {do: rollback, seconds: 27}
    - {do: rollback, seconds: 17}

with actions:
  settings:
    releases: WithConfig
    replicas: 2
    kind: Deployment
    strategy: {surge: 1, unavailable: 1}
    hasSidecars: true
    startsInMs: 2000
    onFailure: Rollback
    gate: answers
  events:
    - {do: bad checksum, templateDelaySeconds: 2, seconds: 15}
    - {do: scale, replicas: 3, seconds: 16, gate at 6s: pass, gate at 7s: pass, gate at 11s: pass}
    - {
        do: template alone,
        seconds: 19,
        action at 1s: retry,
        gate at 5s: pass,
        action at 13s: resume,
        gate at 16s: pass
      }
    - {do: checksum, seconds: 20, action at 7s: approve}
    - {do: undo, templateDelaySeconds: 3, action at 0s: promote fully, seconds: 7}
    - {do: bad edit, seconds: 30}
    - {do: freeze, seconds: 2}
    - {do: scale, replicas: 0, seconds: 31}
    - {do: freeze, seconds: 24, gate at 0s: no answer, gate at 8s: pass}
    - {do: scale, replicas: 7, seconds: 9, action at 1s: retry}
    - {do: drain, pod: 3, seconds: 2}
    - {do: template alone, templateDelaySeconds: 4, seconds: 8}
    - {
        do: rollback,
        seconds: 27,
        gate at 0s: no answer,
        gate at 8s: pass,
        gate at 15s: pass,
        action at 20s: pause,
        action at 21s: retry,
        gate at 21s: fail
      }
    - {do: rollback, seconds: 17, action at 0s: promote fully, action at 16s: pause}
