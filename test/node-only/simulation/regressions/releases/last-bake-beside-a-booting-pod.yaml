# A new leader ends the last bake beside a pod that is waiting for its first files.
with actions:
  settings:
    releases: All
    replicas: 3
    kind: Deployment
    strategy: {surge: 1, unavailable: 0}
    hasSidecars: true
    startsInMs: 0
    onFailure: Rollback
    gate: errors
  events:
    - {
        do: wait,
        seconds: 40,
        gate at 8s: no answer,
        gate at 28s: pass,
        gate at 30s: fail,
        gate at 37s: pass
      }
    - {do: edit, seconds: 25, action at 8s: retry}
    - {do: die, seconds: 5}
    - {do: drain, pod: 0, seconds: 31, gate at 13s: no answer, action at 17s: promote}
    - {do: die, seconds: 2}
    - {do: checksum, seconds: 20, action at 3s: approve}
    - {do: drain, pod: 2, seconds: 3, gate at 0s: pass}
    - {do: template alone, seconds: 12, action at 2s: promote fully}
    - {do: freeze, seconds: 5}
    - {do: wait, seconds: 9}
    - {do: edit, seconds: 22, gate at 8s: no answer}
    - {do: release, templateDelaySeconds: 1, seconds: 8}
    - {do: release, seconds: 26, gate at 20s: pass}
    - {do: wait, seconds: 28, gate at 25s: no answer}
