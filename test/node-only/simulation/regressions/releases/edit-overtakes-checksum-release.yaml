# An edit overtakes a release that has only a new checksum, before its last gate has a result.
with actions:
  settings:
    releases: WithConfig
    replicas: 5
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 1000
    lag:
      {
        probe: {kind: http, periodSeconds: 5, failureThreshold: 3},
        reloadsInMs: 8000,
        servesWhileReloading: false,
        hasVerify: false,
        hasMinBake: false
      }
    onFailure: Pause
    gate: job
  events:
    - {
        do: rollback,
        seconds: 27,
        gate at 1s: pass,
        action at 11s: abort,
        gate at 12s: no answer,
        gate at 17s: pass
      }
    - {do: release, templateDelaySeconds: 2, seconds: 5}
    - {
        do: checksum,
        templateDelaySeconds: 4,
        seconds: 30,
        action at 19s: pause,
        action at 32s: resume
      }
    - {do: wait, seconds: 19, action at 9s: retry}
    - {do: template alone, seconds: 8, action at 0s: retry}
    - {do: bad edit, seconds: 8, action at 6s: pause}
    - {do: die, seconds: 19, action at 12s: undo, undo to at 12s: 1}
    - {do: checksum, seconds: 27}
    - {do: checksum, seconds: 13}
    - {do: checksum, seconds: 13}
    - {do: wait, seconds: 38, gate at 8s: pass, gate at 14s: no answer, action at 33s: approve}
    - {do: checksum, templateDelaySeconds: 4, seconds: 2}
    - {do: wait, seconds: 21, gate at 17s: no answer}
    - {
        do: rollback,
        templateDelaySeconds: 3,
        seconds: 37,
        gate at 22s: pass,
        action at 39s: promote
      }
