# An edit supersedes a failed last bake within the same second.

without actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 1000
  events:
    - {do: release, seconds: 11}
    - {do: bad release, seconds: 14}
    - {do: rollback, seconds: 38}
    - {do: edit, seconds: 24}
    - {do: wait, seconds: 32}
    - {do: drain, pod: 2, seconds: 37}
    - {do: wait, seconds: 10}
    - {do: bad edit, seconds: 31}
    - {do: bad release, templateDelaySeconds: 0, seconds: 18}
    - {do: bad edit, seconds: 31}
    - {do: bad edit, seconds: 30}
    - {do: bad release, seconds: 11}
    - {do: bad checksum, seconds: 10}
    - {do: edit, seconds: 30}

with actions:
  settings:
    releases: WithConfig
    replicas: 6
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 1000
    onFailure: Rollback
    gate: errors
  events:
    - {do: release, seconds: 11, action at 2s: approve}
    - {do: bad release, seconds: 14, gate at 13s: no answer}
    - {do: rollback, seconds: 38, action at 26s: retry, action at 31s: resume, action at 37s: pause}
    - {do: edit, seconds: 24, gate at 4s: fail}
    - {do: wait, seconds: 32, gate at 24s: pass, gate at 26s: pass}
    - {do: drain, pod: 2, seconds: 37, gate at 8s: fail, gate at 21s: pass}
    - {do: wait, seconds: 10}
    - {
        do: bad edit,
        seconds: 31,
        action at 2s: approve,
        gate at 15s: no answer,
        gate at 18s: no answer,
        action at 25s: pause
      }
    - {do: bad release, templateDelaySeconds: 0, seconds: 18}
    - {do: bad edit, seconds: 31, action at 12s: abort, action at 22s: promote}
    - {do: bad edit, seconds: 30, gate at 29s: pass}
    - {
        do: bad release,
        seconds: 11,
        action at 1s: promote fully,
        action at 4s: approve,
        gate at 6s: no answer,
        gate at 9s: no answer
      }
    - {do: bad checksum, seconds: 10, action at 2s: approve}
    - {
        do: edit,
        seconds: 30,
        action at 10s: retry,
        gate at 17s: pass,
        gate at 19s: no answer,
        gate at 20s: no answer,
        action at 22s: approve
      }
