# A failing pod gets bad config, although other failing pods of its StatefulSet have it already.

with actions:
  settings:
    releases: WithConfig
    replicas: 2
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 1000
    lag:
      {
        probe: {kind: http, periodSeconds: 2, failureThreshold: 3},
        reloadsInMs: 0,
        servesWhileReloading: true,
        hasVerify: false,
        hasMinBake: false
      }
    onFailure: Pause
    gate: values
  events:
    - {do: release, seconds: 14, action at 4s: approve, gate at 7s: pass}
    - {do: die, seconds: 5, action at 0s: promote}
    - {do: release, templateDelaySeconds: 0, seconds: 19, action at 3s: abort}
    - {do: bad checksum, seconds: 39, action at 10s: resume, action at 31s: resume}
    - {do: drain, pod: 1, seconds: 39, action at 7s: retry}
    - {do: template alone, seconds: 17, gate at 14s: fail}
    - {do: rollback, seconds: 12}
    - {do: scale, replicas: 7, seconds: 20}
    - {
        do: leader,
        seconds: 35,
        action at 5s: approve,
        gate at 21s: pass,
        gate at 31s: no answer,
        action at 34s: promote fully
      }
    - {
        do: leader,
        seconds: 39,
        gate at 7s: fail,
        action at 34s: undo,
        undo to at 34s: 0,
        action at 35s: retry
      }
    - {do: bad edit, seconds: 28, action at 10s: resume, gate at 15s: fail}
    - {do: rollback, seconds: 5}
    - {do: freeze, seconds: 33, action at 5s: approve, gate at 11s: pass, gate at 17s: pass}
    - {do: release, templateDelaySeconds: 3, gate at 2s: fail, seconds: 3}
