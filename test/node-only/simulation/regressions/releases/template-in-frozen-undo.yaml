# A new template comes in a freeze, during a `kubectl rollout undo` that has failed.

without actions:
  settings:
    releases: WithConfig
    replicas: 3
    kind: Deployment
    strategy: {surge: 3, unavailable: 1}
    hasSidecars: true
    startsInMs: 1000
  events:
    - {do: edit, seconds: 39}
    - {do: bad edit, seconds: 25}
    - {do: scale, replicas: 0, seconds: 39}
    - {do: leader, seconds: 16}
    - {do: drain, pod: 0, seconds: 39}
    - {do: template alone, seconds: 23}
    - {do: bad edit, seconds: 10}
    - {do: release, seconds: 8}
    - {do: freeze, seconds: 36}
    - {do: edit, seconds: 4}
    - {do: scale, replicas: 6, seconds: 15}
    - {do: undo, seconds: 40}
    - {do: template alone, seconds: 30}
    - {do: bad edit, seconds: 21}

with actions:
  settings:
    releases: WithConfig
    replicas: 3
    kind: Deployment
    strategy: {surge: 3, unavailable: 1}
    hasSidecars: true
    startsInMs: 1000
    onFailure: Pause
    gate: values
  events:
    - {do: edit, seconds: 39}
    - {do: bad edit, seconds: 25, gate at 8s: pass}
    - {
        do: scale,
        replicas: 0,
        seconds: 39,
        gate at 1s: no answer,
        action at 10s: promote fully,
        action at 14s: promote fully,
        action at 20s: promote,
        gate at 20s: no answer,
        action at 36s: approve,
        action at 38s: resume
      }
    - {do: leader, seconds: 16, action at 5s: retry, action at 15s: promote fully}
    - {
        do: drain,
        pod: 0,
        seconds: 39,
        action at 3s: undo,
        undo to at 3s: 1,
        gate at 7s: pass,
        gate at 19s: no answer
      }
    - {do: template alone, seconds: 23, gate at 6s: pass, gate at 16s: pass}
    - {do: bad edit, seconds: 10, gate at 4s: no answer}
    - {do: release, seconds: 8}
    - {do: freeze, seconds: 36, gate at 1s: pass, gate at 34s: fail}
    - {do: edit, seconds: 4}
    - {
        do: scale,
        replicas: 6,
        seconds: 15,
        gate at 0s: no answer,
        gate at 5s: no answer,
        gate at 12s: pass
      }
    - {do: undo, seconds: 40, gate at 17s: fail, gate at 38s: pass, gate at 39s: pass}
    - {do: template alone, seconds: 30, gate at 7s: no answer}
    - {do: bad edit, seconds: 21, action at 17s: approve, gate at 20s: pass}
