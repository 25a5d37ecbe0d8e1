# A ReplicaSet has to shrink while another pod is due.

without actions:
  settings:
    releases: WithConfig
    replicas: 7
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: false
    startsInMs: 2000
  events:
    - {do: undo, seconds: 24}
    - {do: rollback, seconds: 29}
    - {do: edit, seconds: 5}
    - {do: undo, seconds: 1}
    - {do: die, seconds: 40}
    - {do: release, templateDelaySeconds: 0, seconds: 19}
    - {do: checksum, templateDelaySeconds: 4, seconds: 35}
    - {do: die, seconds: 4}
    - {do: release, templateDelaySeconds: 2, seconds: 38}
    - {do: template alone, seconds: 29}
    - {do: drain, pod: 0, seconds: 15}
    - {do: checksum, seconds: 9}
    - {do: leader, seconds: 28}
    - {do: undo, seconds: 26}

with actions:
  settings:
    releases: WithConfig
    replicas: 7
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: false
    startsInMs: 2000
    onFailure: Rollback
    gate: values
  events:
    - {do: undo, seconds: 24}
    - {do: rollback, seconds: 29, action at 10s: promote, gate at 12s: pass, gate at 26s: pass}
    - {do: edit, seconds: 5}
    - {do: undo, seconds: 1}
    - {do: die, seconds: 40, gate at 6s: fail, gate at 22s: pass}
    - {do: release, templateDelaySeconds: 0, seconds: 19, action at 6s: resume}
    - {do: checksum, templateDelaySeconds: 4, seconds: 35, action at 10s: retry, gate at 36s: pass}
    - {do: die, seconds: 4}
    - {
        do: release,
        templateDelaySeconds: 2,
        seconds: 38,
        action at 2s: resume,
        action at 4s: undo,
        undo to at 4s: 0,
        action at 30s: approve,
        action at 36s: resume,
        gate at 36s: pass
      }
    - {do: template alone, seconds: 29}
    - {do: drain, pod: 0, seconds: 15, gate at 4s: pass, gate at 8s: pass}
    - {do: checksum, seconds: 9, action at 0s: approve}
    - {
        do: leader,
        seconds: 28,
        gate at 0s: pass,
        action at 4s: retry,
        action at 7s: retry,
        gate at 12s: fail
      }
    - {
        do: undo,
        seconds: 26,
        gate at 6s: no answer,
        action at 13s: retry,
        action at 18s: promote fully,
        gate at 20s: pass
      }
