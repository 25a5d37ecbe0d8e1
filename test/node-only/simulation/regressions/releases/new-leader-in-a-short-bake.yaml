# A new leader begins in a bake that may end early. Its gate has to see enough by itself.

with actions:
  settings:
    releases: All
    replicas: 5
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: false
    startsInMs: 2000
    lag:
      {
        probe: {kind: http, periodSeconds: 10, failureThreshold: 3},
        reloadsInMs: 8000,
        servesWhileReloading: true,
        hasVerify: false,
        hasMinBake: true
      }
    onFailure: Rollback
    gate: errors
  events:
    - {do: wait, seconds: 15, action at 1s: approve}
    - {do: scale, replicas: 3, seconds: 18}
    - {do: checksum, seconds: 28}
    - {do: release, seconds: 35}
    - {do: die, seconds: 10}
    - {do: drain, pod: 2, seconds: 19, action at 13s: promote}
    - {do: drain, pod: 1, seconds: 11}
    - {do: freeze, seconds: 4, action at 0s: resume}
    - {do: template alone, seconds: 20, gate at 0s: fail}
    - {do: wait, seconds: 10, gate at 0s: pass, action at 5s: approve}
    - {
        do: rollback,
        templateDelaySeconds: 4,
        seconds: 29,
        action at 15s: undo,
        undo to at 15s: 0,
        gate at 28s: pass
      }
    - {do: bad release, templateDelaySeconds: 3, seconds: 20, gate at 8s: fail, gate at 18s: fail}
    - {do: drain, pod: 1, seconds: 9}
    - {do: wait, seconds: 27, action at 8s: promote}
