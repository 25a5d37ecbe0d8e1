# A new template comes while only the pods of an undone release serve.

without actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: Deployment
    strategy: {surge: 1, unavailable: 0}
    hasSidecars: true
    startsInMs: 3000
  events:
    - {do: leader, seconds: 37}
    - {do: template alone, seconds: 5}
    - {do: checksum, templateDelaySeconds: 0, seconds: 21}
    - {do: bad checksum, seconds: 2}
    - {do: scale, replicas: 0, seconds: 28}
    - {do: scale, replicas: 6, seconds: 20}
    - {do: freeze, seconds: 16}
    - {do: freeze, seconds: 25}
    - {do: release, templateDelaySeconds: 1, seconds: 16}
    - {do: rollback, seconds: 20}
    - {do: template alone, templateDelaySeconds: 0, seconds: 12}
    - {do: checksum, seconds: 25}
    - {do: template alone, seconds: 19}
    - {do: checksum, templateDelaySeconds: 0, seconds: 16}

with actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: Deployment
    strategy: {surge: 1, unavailable: 0}
    hasSidecars: true
    startsInMs: 3000
    onFailure: Rollback
    gate: job
  events:
    - {do: leader, seconds: 37, gate at 8s: pass, gate at 19s: pass, gate at 21s: no answer}
    - {do: template alone, seconds: 5}
    - {
        do: checksum,
        templateDelaySeconds: 0,
        seconds: 21,
        gate at 2s: no answer,
        action at 3s: approve,
        action at 6s: pause,
        action at 15s: abort
      }
    - {do: bad checksum, seconds: 2}
    - {do: scale, replicas: 0, seconds: 28, action at 0s: approve}
    - {do: scale, replicas: 6, seconds: 20}
    - {do: freeze, seconds: 16, gate at 6s: fail, action at 10s: pause, action at 14s: promote}
    - {do: freeze, seconds: 25, gate at 2s: fail}
    - {do: release, templateDelaySeconds: 1, seconds: 16, gate at 5s: fail}
    - {do: rollback, seconds: 20, gate at 17s: pass}
    - {do: template alone, templateDelaySeconds: 0, seconds: 12}
    - {do: checksum, seconds: 25, action at 12s: abort}
    - {do: template alone, seconds: 19, gate at 13s: fail}
    - {do: checksum, templateDelaySeconds: 0, seconds: 16}
