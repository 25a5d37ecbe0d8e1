# An edit supersedes a failed last bake within the same second.

without actions:
  settings:
    releases: All
    replicas: 3
    kind: Deployment
    strategy: {surge: 3, unavailable: 0}
    hasSidecars: true
    startsInMs: 2000
  events:
    - {do: template alone, seconds: 35}
    - {do: edit, seconds: 33}
    - {do: die, seconds: 26}
    - {do: bad checksum, seconds: 17}
    - {do: scale, replicas: 7, seconds: 5}
    - {do: drain, pod: 0, seconds: 29}
    - {do: bad checksum, templateDelaySeconds: 1, seconds: 8}
    - {do: bad release, seconds: 16}
    - {do: bad checksum, templateDelaySeconds: 1, seconds: 32}
    - {do: release, templateDelaySeconds: 0, seconds: 40}
    - {do: bad release, seconds: 27}
    - {do: release, seconds: 2}
    - {do: die, seconds: 12}
    - {do: wait, seconds: 20}

with actions:
  settings:
    releases: All
    replicas: 3
    kind: Deployment
    strategy: {surge: 3, unavailable: 0}
    hasSidecars: true
    startsInMs: 2000
    onFailure: Rollback
    gate: answers
  events:
    - {
        do: template alone,
        seconds: 35,
        action at 3s: resume,
        action at 5s: resume,
        action at 9s: retry,
        gate at 23s: no answer,
        action at 25s: promote,
        action at 30s: approve
      }
    - {
        do: edit,
        seconds: 33,
        action at 2s: pause,
        action at 15s: promote,
        action at 16s: abort,
        gate at 16s: pass,
        gate at 27s: fail,
        gate at 28s: fail
      }
    - {do: die, seconds: 26, gate at 23s: fail, gate at 24s: pass}
    - {do: bad checksum, seconds: 17, action at 6s: resume, gate at 8s: pass, action at 14s: abort}
    - {do: scale, replicas: 7, seconds: 5, gate at 0s: fail}
    - {do: drain, pod: 0, seconds: 29}
    - {do: bad checksum, templateDelaySeconds: 1, seconds: 8, action at 1s: promote fully}
    - {do: bad release, seconds: 16, action at 5s: pause, gate at 7s: pass}
    - {
        do: bad checksum,
        templateDelaySeconds: 1,
        seconds: 32,
        gate at 24s: pass,
        gate at 26s: no answer
      }
    - {do: release, templateDelaySeconds: 0, seconds: 40, gate at 7s: pass, action at 18s: pause}
    - {do: bad release, seconds: 27, action at 11s: resume, gate at 20s: pass, action at 24s: abort}
    - {do: release, seconds: 2}
    - {do: die, seconds: 12}
    - {do: wait, seconds: 20, action at 10s: approve}
