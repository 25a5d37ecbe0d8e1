# A drain during a hold in the last bake started old code.

without actions:
  settings:
    releases: WithConfig
    replicas: 5
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: false
    startsInMs: 0
  events:
    - {do: wait, seconds: 13}
    - {do: template alone, seconds: 36}
    - {do: release, seconds: 27}
    - {do: freeze, seconds: 31}
    - {do: die, seconds: 12}
    - {do: edit, seconds: 5}
    - {do: wait, seconds: 26}
    - {do: wait, seconds: 1}
    - {do: scale, replicas: 3, seconds: 3}
    - {do: drain, pod: 0, seconds: 12}
    - {do: drain, pod: 2, seconds: 2}
    - {do: drain, pod: 1, seconds: 28}
    - {do: release, templateDelaySeconds: 3, seconds: 3}
    - {do: drain, pod: 2, seconds: 8}

with actions:
  settings:
    releases: WithConfig
    replicas: 5
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: false
    startsInMs: 0
    onFailure: Rollback
    gate: answers
  events:
    - {do: wait, seconds: 13, gate at 10s: pass}
    - {
        do: template alone,
        seconds: 36,
        action at 5s: promote fully,
        gate at 8s: fail,
        gate at 33s: pass
      }
    - {do: release, seconds: 27, action at 19s: retry}
    - {do: freeze, seconds: 31, action at 1s: abort, gate at 30s: no answer}
    - {do: die, seconds: 12}
    - {do: edit, seconds: 5}
    - {do: wait, seconds: 26, action at 18s: resume}
    - {do: wait, seconds: 1}
    - {do: scale, replicas: 3, seconds: 3}
    - {do: drain, pod: 0, seconds: 12, gate at 4s: fail}
    - {do: drain, pod: 2, seconds: 2}
    - {do: drain, pod: 1, seconds: 28}
    - {do: release, templateDelaySeconds: 3, seconds: 3}
    - {do: drain, pod: 2, seconds: 8, gate at 4s: pass, action at 7s: approve, gate at 7s: pass}
