# Failing canaries that had not reported to a new leader counted against stable.

without actions:
  settings:
    releases: All
    replicas: 3
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 3000
  events:
    - {do: template alone, templateDelaySeconds: 1, seconds: 23}
    - {do: release, seconds: 22}
    - {do: bad checksum, seconds: 6}
    - {do: template alone, seconds: 21}
    - {do: die, seconds: 16}
    - {do: drain, pod: 0, seconds: 25}
    - {do: die, seconds: 4}
    - {do: release, templateDelaySeconds: 0, seconds: 33}
    - {do: release, seconds: 15}
    - {do: edit, seconds: 37}
    - {do: undo, seconds: 35}
    - {do: release, templateDelaySeconds: 0, seconds: 38}
    - {do: release, seconds: 36}
    - {do: drain, pod: 0, seconds: 13}

with actions:
  settings:
    releases: All
    replicas: 3
    kind: StatefulSet
    hasSidecars: true
    startsInMs: 3000
    onFailure: Pause
    gate: values
  events:
    - {
        do: template alone,
        templateDelaySeconds: 1,
        seconds: 23,
        gate at 6s: pass,
        action at 9s: resume,
        gate at 20s: pass,
        action at 21s: abort
      }
    - {do: release, seconds: 22, action at 9s: retry, action at 21s: promote}
    - {do: bad checksum, seconds: 6}
    - {do: template alone, seconds: 21, action at 9s: resume}
    - {
        do: die,
        seconds: 16,
        action at 4s: promote fully,
        gate at 5s: pass,
        action at 7s: promote,
        gate at 12s: fail
      }
    - {do: drain, pod: 0, seconds: 25}
    - {do: die, seconds: 4}
    - {
        do: release,
        templateDelaySeconds: 0,
        seconds: 33,
        action at 13s: approve,
        action at 26s: retry
      }
    - {do: release, seconds: 15}
    - {do: edit, seconds: 37, action at 0s: resume, action at 20s: pause}
    - {do: undo, seconds: 35, action at 19s: resume, action at 32s: retry}
    - {
        do: release,
        templateDelaySeconds: 0,
        seconds: 38,
        action at 0s: promote fully,
        gate at 33s: fail
      }
    - {do: release, seconds: 36, gate at 5s: no answer, gate at 21s: fail, gate at 32s: pass}
    - {do: drain, pod: 0, seconds: 13, gate at 9s: no answer}
