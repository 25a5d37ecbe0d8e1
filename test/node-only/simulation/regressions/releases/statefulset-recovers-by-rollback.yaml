# A StatefulSet recovers by a rollback, so its next release needs waves.

without actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 2000
  events:
    - {do: wait, seconds: 16}
    - {do: bad checksum, seconds: 17}
    - {do: bad edit, seconds: 2}
    - {do: undo, templateDelaySeconds: 1, seconds: 23}
    - {do: scale, replicas: 1, seconds: 20}
    - {do: bad checksum, templateDelaySeconds: 3, seconds: 31}
    - {do: release, seconds: 40}
    - {do: bad release, templateDelaySeconds: 4, seconds: 39}
    - {do: wait, seconds: 27}
    - {do: release, seconds: 23}
    - {do: template alone, seconds: 14}
    - {do: bad edit, seconds: 9}
    - {do: wait, seconds: 34}
    - {do: scale, replicas: 5, seconds: 35}

with actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 2000
    onFailure: Pause
    gate: answers
  events:
    - {do: wait, seconds: 16, gate at 2s: no answer, gate at 10s: no answer}
    - {do: bad checksum, seconds: 17}
    - {do: bad edit, seconds: 2}
    - {do: undo, templateDelaySeconds: 1, seconds: 23, gate at 9s: pass, action at 15s: retry}
    - {do: scale, replicas: 1, seconds: 20, action at 2s: retry, action at 18s: promote fully}
    - {
        do: bad checksum,
        templateDelaySeconds: 3,
        seconds: 31,
        action at 19s: approve,
        action at 26s: undo,
        undo to at 26s: 0,
        action at 28s: retry
      }
    - {do: release, seconds: 40, gate at 25s: no answer}
    - {
        do: bad release,
        templateDelaySeconds: 4,
        gate at 3s: pass,
        seconds: 39,
        action at 5s: approve,
        action at 29s: retry
      }
    - {
        do: wait,
        seconds: 27,
        gate at 0s: no answer,
        action at 1s: approve,
        gate at 5s: pass,
        action at 16s: resume
      }
    - {do: release, seconds: 23, action at 12s: abort}
    - {
        do: template alone,
        seconds: 14,
        gate at 0s: pass,
        gate at 1s: no answer,
        action at 3s: resume,
        action at 10s: abort,
        gate at 10s: no answer
      }
    - {do: bad edit, seconds: 9}
    - {
        do: wait,
        seconds: 34,
        gate at 22s: pass,
        action at 24s: resume,
        gate at 30s: pass,
        action at 33s: promote
      }
    - {do: scale, replicas: 5, seconds: 35, action at 0s: abort, action at 8s: approve}
