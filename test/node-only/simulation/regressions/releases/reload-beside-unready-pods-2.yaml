# A canary reloads while other pods are not Ready.

without actions:
  settings:
    releases: WithConfig
    replicas: 5
    kind: Deployment
    strategy: {surge: 3, unavailable: 0}
    hasSidecars: true
    startsInMs: 2000
  events:
    - {do: bad edit, seconds: 3}
    - {do: wait, seconds: 23}
    - {do: die, seconds: 1}
    - {do: drain, pod: 2, seconds: 24}
    - {do: bad edit, seconds: 15}
    - {do: bad checksum, templateDelaySeconds: 0, seconds: 26}
    - {do: wait, seconds: 7}
    - {do: undo, templateDelaySeconds: 1, seconds: 17}
    - {do: undo, seconds: 34}
    - {do: template alone, seconds: 39}
    - {do: undo, seconds: 7}
    - {do: bad edit, seconds: 12}
    - {do: bad checksum, seconds: 20}
    - {do: undo, templateDelaySeconds: 3, seconds: 8}

with actions:
  settings:
    releases: WithConfig
    replicas: 5
    kind: Deployment
    strategy: {surge: 3, unavailable: 0}
    hasSidecars: true
    startsInMs: 2000
    onFailure: Rollback
    gate: answers
  events:
    - {do: bad edit, seconds: 3}
    - {do: wait, seconds: 23, action at 1s: approve}
    - {do: die, seconds: 1}
    - {
        do: drain,
        pod: 2,
        seconds: 24,
        action at 0s: retry,
        action at 3s: undo,
        undo to at 3s: 0,
        action at 12s: retry,
        action at 13s: promote fully,
        gate at 16s: fail
      }
    - {do: bad edit, seconds: 15, gate at 7s: pass, gate at 9s: pass}
    - {
        do: bad checksum,
        templateDelaySeconds: 0,
        seconds: 26,
        action at 1s: approve,
        action at 5s: pause,
        gate at 15s: pass
      }
    - {do: wait, seconds: 7}
    - {do: undo, templateDelaySeconds: 1, gate at 0s: fail, seconds: 17}
    - {do: undo, seconds: 34, gate at 2s: pass}
    - {do: template alone, seconds: 39, action at 6s: promote fully}
    - {do: undo, seconds: 7}
    - {do: bad edit, seconds: 12, action at 3s: resume, action at 9s: promote}
    - {
        do: bad checksum,
        seconds: 20,
        gate at 1s: fail,
        action at 5s: undo,
        undo to at 5s: 0,
        gate at 12s: no answer,
        gate at 17s: pass
      }
    - {do: undo, templateDelaySeconds: 3, seconds: 8, gate at 9s: pass}
