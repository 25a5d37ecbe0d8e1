# The next template ends the last bake before its gate has a result.

without actions:
  settings:
    releases: WithConfig
    replicas: 2
    kind: Deployment
    strategy: {surge: 3, unavailable: 0}
    hasSidecars: true
    startsInMs: 1000
  events:
    - {do: undo, seconds: 8}
    - {do: template alone, seconds: 35}
    - {do: bad edit, seconds: 8}
    - {do: wait, seconds: 36}
    - {do: freeze, seconds: 31}
    - {do: template alone, seconds: 8}
    - {do: release, templateDelaySeconds: 4, seconds: 4}
    - {do: release, seconds: 4}
    - {do: freeze, seconds: 9}
    - {do: release, templateDelaySeconds: 3, seconds: 32}
    - {do: release, templateDelaySeconds: 2, seconds: 24}
    - {do: scale, replicas: 4, seconds: 32}
    - {do: bad edit, seconds: 22}
    - {do: die, seconds: 33}

with actions:
  settings:
    releases: WithConfig
    replicas: 2
    kind: Deployment
    strategy: {surge: 3, unavailable: 0}
    hasSidecars: true
    startsInMs: 1000
    onFailure: Rollback
    gate: job
  events:
    - {do: undo, seconds: 8, action at 2s: approve}
    - {do: template alone, seconds: 35}
    - {do: bad edit, seconds: 8, action at 2s: approve}
    - {do: wait, seconds: 36, action at 21s: pause, gate at 33s: pass, gate at 35s: no answer}
    - {do: freeze, seconds: 31, action at 21s: retry}
    - {do: template alone, seconds: 8, action at 2s: promote fully, gate at 7s: pass}
    - {do: release, templateDelaySeconds: 4, seconds: 4}
    - {do: release, seconds: 4}
    - {do: freeze, seconds: 9, action at 1s: resume}
    - {
        do: release,
        templateDelaySeconds: 3,
        action at 0s: promote fully,
        seconds: 32,
        gate at 6s: no answer,
        action at 19s: resume,
        action at 23s: promote
      }
    - {do: release, templateDelaySeconds: 2, seconds: 24, action at 21s: undo, undo to at 21s: 0}
    - {
        do: scale,
        replicas: 4,
        seconds: 32,
        gate at 9s: pass,
        gate at 14s: fail,
        action at 16s: promote fully,
        gate at 17s: pass,
        action at 28s: resume
      }
    - {do: bad edit, seconds: 22, gate at 5s: pass, action at 6s: approve}
    - {do: die, seconds: 33}
