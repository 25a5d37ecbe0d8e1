# A StatefulSet grows during a release.

without actions:
  settings:
    releases: WithConfig
    replicas: 4
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 1000
  events:
    - {do: template alone, seconds: 36}
    - {do: bad release, seconds: 12}
    - {do: scale, replicas: 6, seconds: 14}
    - {do: release, seconds: 25}
    - {do: release, seconds: 21}
    - {do: release, seconds: 32}
    - {do: undo, seconds: 16}
    - {do: edit, seconds: 29}
    - {do: leader, seconds: 3}
    - {do: release, templateDelaySeconds: 2, seconds: 34}
    - {do: bad checksum, seconds: 20}
    - {do: undo, seconds: 29}
    - {do: release, seconds: 9}
    - {do: checksum, seconds: 30}

with actions:
  settings:
    releases: WithConfig
    replicas: 4
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 1000
    onFailure: Pause
    gate: values
  events:
    - {do: template alone, seconds: 36, action at 24s: retry}
    - {do: bad release, seconds: 12}
    - {do: scale, replicas: 6, seconds: 14, action at 2s: pause, gate at 11s: no answer}
    - {
        do: release,
        seconds: 25,
        action at 4s: pause,
        action at 8s: pause,
        action at 13s: pause,
        action at 24s: retry
      }
    - {do: release, seconds: 21}
    - {do: release, seconds: 32, action at 1s: undo, undo to at 1s: 0, gate at 19s: fail}
    - {do: undo, seconds: 16}
    - {
        do: edit,
        seconds: 29,
        action at 3s: promote fully,
        action at 7s: approve,
        action at 13s: approve
      }
    - {do: leader, seconds: 3}
    - {do: release, templateDelaySeconds: 2, seconds: 34, action at 27s: retry}
    - {
        do: bad checksum,
        seconds: 20,
        action at 0s: promote,
        gate at 15s: pass,
        action at 18s: promote fully
      }
    - {do: undo, seconds: 29, action at 12s: abort}
    - {do: release, seconds: 9}
    - {
        do: checksum,
        seconds: 30,
        gate at 0s: pass,
        action at 19s: approve,
        action at 23s: retry,
        gate at 24s: no answer,
        gate at 25s: fail
      }
