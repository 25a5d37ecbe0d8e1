# Drained pods of a StatefulSet have the candidate in earlier pod specs.

without actions:
  settings:
    releases: All
    replicas: 7
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 3000
  events:
    - {do: wait, seconds: 18}
    - {do: edit, seconds: 20}
    - {do: wait, seconds: 7}
    - {do: release, seconds: 7}
    - {do: wait, seconds: 2}
    - {do: wait, seconds: 4}
    - {do: checksum, templateDelaySeconds: 2, seconds: 2}
    - {do: checksum, seconds: 7}
    - {do: drain, pod: 1, seconds: 20}
    - {do: template alone, seconds: 5}
    - {do: leader, seconds: 14}
    - {do: drain, pod: 0, seconds: 13}
    - {do: rollback, templateDelaySeconds: 3, seconds: 10}
    - {do: template alone, seconds: 10}

with actions:
  settings:
    releases: All
    replicas: 7
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 3000
    onFailure: Rollback
    gate: values
  events:
    - {do: wait, seconds: 18, gate at 5s: pass, action at 14s: promote fully}
    - {do: edit, seconds: 20}
    - {do: wait, seconds: 7}
    - {do: release, seconds: 7}
    - {do: wait, seconds: 2}
    - {do: wait, seconds: 4}
    - {do: checksum, templateDelaySeconds: 2, seconds: 2}
    - {do: checksum, seconds: 7, action at 1s: retry}
    - {
        do: drain,
        pod: 1,
        seconds: 20,
        gate at 6s: pass,
        action at 7s: resume,
        action at 14s: promote fully
      }
    - {do: template alone, seconds: 5, action at 1s: approve}
    - {do: leader, seconds: 14, action at 12s: retry}
    - {do: drain, pod: 0, seconds: 13, action at 0s: promote}
    - {do: rollback, templateDelaySeconds: 3, gate at 2s: fail, seconds: 10, action at 9s: promote}
    - {do: template alone, seconds: 10, action at 8s: approve, gate at 8s: pass}
