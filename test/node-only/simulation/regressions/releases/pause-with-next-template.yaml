# A pause arrives together with the template that ends the last bake.

without actions:
  settings:
    releases: All
    replicas: 3
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: false
    startsInMs: 3000
  events:
    - {do: template alone, seconds: 25}
    - {do: template alone, seconds: 17}
    - {do: wait, seconds: 15}
    - {do: drain, pod: 2, seconds: 21}
    - {do: undo, seconds: 37}
    - {do: release, templateDelaySeconds: 1, seconds: 34}
    - {do: wait, seconds: 29}
    - {do: rollback, templateDelaySeconds: 4, seconds: 32}
    - {do: freeze, seconds: 14}
    - {do: template alone, templateDelaySeconds: 0, seconds: 21}
    - {do: template alone, seconds: 7}
    - {do: release, seconds: 18}
    - {do: template alone, templateDelaySeconds: 4, seconds: 27}
    - {do: freeze, seconds: 30}

with actions:
  settings:
    releases: All
    replicas: 3
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: false
    startsInMs: 3000
    onFailure: Rollback
    gate: errors
  events:
    - {do: template alone, seconds: 25, action at 2s: approve, action at 23s: promote}
    - {do: template alone, seconds: 17, gate at 8s: fail, gate at 9s: fail}
    - {do: wait, seconds: 15}
    - {do: drain, pod: 2, seconds: 21}
    - {
        do: undo,
        seconds: 37,
        action at 2s: resume,
        gate at 6s: no answer,
        action at 19s: resume,
        gate at 33s: pass,
        action at 35s: pause,
        gate at 36s: pass
      }
    - {
        do: release,
        templateDelaySeconds: 1,
        seconds: 34,
        action at 4s: promote,
        gate at 8s: fail,
        gate at 14s: no answer,
        action at 15s: resume,
        action at 17s: retry
      }
    - {do: wait, seconds: 29, gate at 0s: pass, gate at 25s: pass}
    - {do: rollback, templateDelaySeconds: 4, seconds: 32, gate at 11s: pass, gate at 30s: pass}
    - {do: freeze, seconds: 14, gate at 3s: pass}
    - {do: template alone, templateDelaySeconds: 0, seconds: 21}
    - {do: template alone, seconds: 7}
    - {do: release, seconds: 18, action at 5s: approve, gate at 5s: fail}
    - {do: template alone, templateDelaySeconds: 4, seconds: 27, action at 4s: resume}
    - {do: freeze, seconds: 30, gate at 7s: pass}
