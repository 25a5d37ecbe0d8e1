# A template blocks an undo while stable crashes.

without actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 2000
  events:
    - {do: edit, seconds: 12}
    - {do: bad release, seconds: 7}
    - {do: freeze, seconds: 14}
    - {do: scale, replicas: 0, seconds: 9}
    - {do: freeze, seconds: 18}
    - {do: scale, replicas: 3, seconds: 13}
    - {do: release, templateDelaySeconds: 0, seconds: 12}
    - {do: undo, seconds: 14}
    - {do: scale, replicas: 5, seconds: 11}
    - {do: edit, seconds: 15}
    - {do: bad release, seconds: 30}
    - {do: drain, pod: 3, seconds: 25}
    - {do: bad checksum, seconds: 35}
    - {do: leader, seconds: 18}

with actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 2000
    onFailure: Pause
    gate: job
  events:
    - {do: edit, seconds: 12, action at 6s: retry, action at 7s: resume}
    - {do: bad release, seconds: 7, gate at 4s: pass}
    - {do: freeze, seconds: 14, gate at 1s: pass, gate at 10s: pass, gate at 13s: no answer}
    - {do: scale, replicas: 0, seconds: 9, action at 1s: resume, action at 4s: promote}
    - {do: freeze, seconds: 18, gate at 8s: no answer}
    - {do: scale, replicas: 3, seconds: 13, action at 5s: resume, gate at 11s: pass}
    - {do: release, templateDelaySeconds: 0, seconds: 12, gate at 4s: pass}
    - {do: undo, seconds: 14, action at 9s: retry, action at 12s: promote}
    - {do: scale, replicas: 5, seconds: 11}
    - {
        do: edit,
        seconds: 15,
        action at 7s: undo,
        undo to at 7s: 1,
        action at 9s: resume,
        action at 11s: retry
      }
    - {
        do: bad release,
        seconds: 30,
        action at 2s: promote fully,
        action at 15s: approve,
        action at 21s: resume,
        action at 22s: pause,
        action at 25s: approve,
        gate at 28s: fail
      }
    - {do: drain, pod: 3, seconds: 25, gate at 14s: fail}
    - {
        do: bad checksum,
        seconds: 35,
        action at 0s: pause,
        action at 11s: undo,
        undo to at 11s: 0,
        gate at 19s: pass
      }
    - {do: leader, seconds: 18, gate at 2s: pass}
