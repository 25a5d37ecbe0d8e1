# A failing pod gets content that the canaries of an earlier rollout still have.

without actions:
  settings:
    releases: WithConfig
    replicas: 4
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 0
  events:
    - {do: scale, replicas: 7, seconds: 18}
    - {do: checksum, seconds: 15}
    - {do: bad checksum, templateDelaySeconds: 2, seconds: 17}
    - {do: rollback, templateDelaySeconds: 4, seconds: 14}
    - {do: release, seconds: 38}
    - {do: release, seconds: 16}
    - {do: rollback, seconds: 3}
    - {do: die, seconds: 3}
    - {do: release, seconds: 9}
    - {do: edit, seconds: 35}
    - {do: leader, seconds: 31}
    - {do: leader, seconds: 40}
    - {do: release, seconds: 18}
    - {do: bad checksum, templateDelaySeconds: 3, seconds: 31}

with actions:
  settings:
    releases: WithConfig
    replicas: 4
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 0
    onFailure: Pause
    gate: values
  events:
    - {do: scale, replicas: 7, seconds: 18, gate at 13s: fail}
    - {do: checksum, seconds: 15, action at 5s: resume}
    - {
        do: bad checksum,
        templateDelaySeconds: 2,
        action at 0s: resume,
        gate at 0s: fail,
        seconds: 17
      }
    - {do: rollback, templateDelaySeconds: 4, seconds: 14, action at 6s: resume}
    - {
        do: release,
        seconds: 38,
        action at 5s: retry,
        action at 17s: promote fully,
        action at 19s: abort,
        action at 26s: pause
      }
    - {do: release, seconds: 16, action at 2s: promote}
    - {do: rollback, seconds: 3}
    - {do: die, seconds: 3}
    - {do: release, seconds: 9}
    - {
        do: edit,
        seconds: 35,
        action at 11s: approve,
        action at 20s: pause,
        action at 29s: pause,
        action at 31s: resume
      }
    - {do: leader, seconds: 31, action at 6s: resume, action at 19s: resume, gate at 25s: no answer}
    - {do: leader, seconds: 40, gate at 23s: pass}
    - {
        do: release,
        seconds: 18,
        action at 5s: retry,
        action at 8s: undo,
        undo to at 8s: 0,
        action at 13s: abort
      }
    - {
        do: bad checksum,
        templateDelaySeconds: 3,
        seconds: 31,
        action at 20s: undo,
        undo to at 20s: 0,
        action at 22s: approve
      }
