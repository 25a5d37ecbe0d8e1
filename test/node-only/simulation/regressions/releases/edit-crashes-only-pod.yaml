# An edit crashes the only pod of a template that has passed.

without actions:
  settings:
    releases: WithConfig
    replicas: 5
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 1000
  events:
    - {do: die, seconds: 36}
    - {do: bad release, seconds: 22}
    - {do: release, seconds: 23}
    - {do: die, seconds: 34}
    - {do: die, seconds: 24}
    - {do: wait, seconds: 33}
    - {do: leader, seconds: 24}
    - {do: release, templateDelaySeconds: 0, seconds: 30}
    - {do: template alone, seconds: 4}
    - {do: bad edit, seconds: 6}
    - {do: undo, seconds: 15}
    - {do: checksum, seconds: 29}
    - {do: release, templateDelaySeconds: 3, seconds: 36}
    - {do: drain, pod: 0, seconds: 18}

with actions:
  settings:
    releases: WithConfig
    replicas: 5
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 1000
    onFailure: Rollback
    gate: values
  events:
    - {do: die, seconds: 36, action at 20s: retry, action at 25s: promote fully}
    - {do: bad release, seconds: 22}
    - {
        do: release,
        seconds: 23,
        action at 0s: promote fully,
        gate at 2s: pass,
        action at 6s: pause,
        gate at 7s: pass
      }
    - {
        do: die,
        seconds: 34,
        gate at 1s: pass,
        action at 4s: promote fully,
        gate at 4s: fail,
        action at 7s: undo,
        undo to at 7s: 0,
        gate at 16s: fail
      }
    - {do: die, seconds: 24, gate at 13s: fail, action at 14s: promote}
    - {do: wait, seconds: 33}
    - {do: leader, seconds: 24}
    - {do: release, templateDelaySeconds: 0, seconds: 30}
    - {do: template alone, seconds: 4, action at 3s: retry}
    - {do: bad edit, seconds: 6}
    - {do: undo, seconds: 15}
    - {do: checksum, seconds: 29, action at 23s: approve}
    - {do: release, templateDelaySeconds: 3, seconds: 36, gate at 25s: pass, gate at 35s: pass}
    - {do: drain, pod: 0, seconds: 18, gate at 10s: pass}
