# Pods get Ready just after an abort has lowered their ReplicaSet.

without actions:
  settings:
    releases: WithConfig
    replicas: 2
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 1000
  events:
    - {do: template alone, seconds: 26}
    - {do: undo, seconds: 37}
    - {do: template alone, seconds: 9}
    - {do: checksum, seconds: 19}
    - {do: scale, replicas: 6, seconds: 33}
    - {do: edit, seconds: 1}
    - {do: checksum, seconds: 27}
    - {do: bad checksum, seconds: 6}
    - {do: release, templateDelaySeconds: 3, seconds: 19}
    - {do: wait, seconds: 6}
    - {do: scale, replicas: 7, seconds: 19}
    - {do: wait, seconds: 31}
    - {do: leader, seconds: 15}
    - {do: leader, seconds: 19}

with actions:
  settings:
    releases: WithConfig
    replicas: 2
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 1000
    onFailure: Rollback
    gate: job
  events:
    - {do: template alone, seconds: 26, gate at 1s: pass}
    - {do: undo, seconds: 37}
    - {do: template alone, seconds: 9}
    - {do: checksum, seconds: 19, action at 5s: promote}
    - {do: scale, replicas: 6, seconds: 33, action at 0s: abort, action at 28s: approve}
    - {do: edit, seconds: 1}
    - {do: checksum, seconds: 27, action at 8s: approve, action at 26s: retry}
    - {do: bad checksum, seconds: 6}
    - {do: release, templateDelaySeconds: 3, seconds: 19}
    - {do: wait, seconds: 6}
    - {
        do: scale,
        replicas: 7,
        seconds: 19,
        action at 4s: pause,
        action at 17s: abort,
        action at 18s: retry
      }
    - {do: wait, seconds: 31, gate at 4s: pass, action at 17s: approve, action at 19s: promote}
    - {do: leader, seconds: 15, gate at 0s: pass, action at 7s: promote, gate at 12s: no answer}
    - {do: leader, seconds: 19, action at 18s: promote, gate at 18s: fail}
