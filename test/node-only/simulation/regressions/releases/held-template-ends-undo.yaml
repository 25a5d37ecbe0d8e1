# A template that an undo holds back ended the undo's last bake.

without actions:
  settings:
    releases: WithConfig
    replicas: 7
    kind: Deployment
    strategy: {surge: 3, unavailable: 1}
    hasSidecars: true
    startsInMs: 1000
  events:
    - {do: release, seconds: 36}
    - {do: scale, replicas: 5, seconds: 32}
    - {do: die, seconds: 33}
    - {do: freeze, seconds: 6}
    - {do: bad edit, seconds: 21}
    - {do: drain, pod: 3, seconds: 38}
    - {do: bad checksum, seconds: 9}
    - {do: die, seconds: 25}
    - {do: freeze, seconds: 32}
    - {do: checksum, seconds: 3}
    - {do: die, seconds: 40}
    - {do: template alone, templateDelaySeconds: 2, seconds: 22}
    - {do: die, seconds: 7}
    - {do: freeze, seconds: 40}

with actions:
  settings:
    releases: WithConfig
    replicas: 7
    kind: Deployment
    strategy: {surge: 3, unavailable: 1}
    hasSidecars: true
    startsInMs: 1000
    onFailure: Pause
    gate: job
  events:
    - {do: release, seconds: 36, action at 8s: promote, action at 18s: abort, action at 34s: retry}
    - {
        do: scale,
        replicas: 5,
        seconds: 32,
        action at 4s: retry,
        action at 14s: retry,
        action at 20s: approve
      }
    - {do: die, seconds: 33, action at 4s: pause, action at 5s: abort, gate at 32s: no answer}
    - {do: freeze, seconds: 6, action at 4s: retry}
    - {do: bad edit, seconds: 21, gate at 2s: fail, gate at 9s: pass}
    - {do: drain, pod: 3, seconds: 38, gate at 34s: no answer}
    - {do: bad checksum, seconds: 9, action at 5s: approve}
    - {do: die, seconds: 25, action at 8s: resume}
    - {
        do: freeze,
        seconds: 32,
        action at 4s: undo,
        undo to at 4s: 1,
        gate at 9s: pass,
        action at 30s: abort,
        action at 31s: undo,
        undo to at 31s: 0
      }
    - {do: checksum, seconds: 3}
    - {
        do: die,
        seconds: 40,
        gate at 19s: pass,
        gate at 27s: fail,
        action at 31s: promote,
        gate at 34s: pass,
        gate at 36s: pass
      }
    - {do: template alone, templateDelaySeconds: 2, seconds: 22, action at 13s: promote}
    - {do: die, seconds: 7}
    - {
        do: freeze,
        seconds: 40,
        gate at 7s: fail,
        gate at 13s: fail,
        action at 24s: approve,
        action at 26s: promote,
        gate at 26s: fail,
        gate at 34s: fail,
        gate at 38s: pass
      }
