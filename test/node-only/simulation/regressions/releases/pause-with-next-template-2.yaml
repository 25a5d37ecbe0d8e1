# A pause arrives together with the template that ends the last bake.

without actions:
  settings:
    releases: WithConfig
    replicas: 3
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 1000
  events:
    - {do: die, seconds: 5}
    - {do: wait, seconds: 8}
    - {do: bad release, seconds: 16}
    - {do: release, seconds: 33}
    - {do: undo, templateDelaySeconds: 0, seconds: 5}
    - {do: undo, seconds: 14}
    - {do: die, seconds: 26}
    - {do: rollback, seconds: 17}
    - {do: checksum, seconds: 8}
    - {do: drain, pod: 0, seconds: 37}
    - {do: wait, seconds: 40}
    - {do: bad checksum, seconds: 24}
    - {do: checksum, seconds: 13}
    - {do: drain, pod: 1, seconds: 4}

with actions:
  settings:
    releases: WithConfig
    replicas: 3
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 1000
    onFailure: Rollback
    gate: errors
  events:
    - {do: die, seconds: 5}
    - {do: wait, seconds: 8}
    - {do: bad release, seconds: 16, action at 6s: promote, action at 10s: pause}
    - {do: release, seconds: 33, action at 8s: promote, action at 13s: approve}
    - {do: undo, templateDelaySeconds: 0, seconds: 5}
    - {do: undo, seconds: 14}
    - {do: die, seconds: 26, gate at 15s: fail, gate at 25s: pass}
    - {do: rollback, seconds: 17, gate at 0s: fail}
    - {do: checksum, seconds: 8}
    - {do: drain, pod: 0, seconds: 37}
    - {do: wait, seconds: 40, gate at 5s: no answer, gate at 35s: pass}
    - {do: bad checksum, seconds: 24, action at 7s: resume, gate at 11s: pass, gate at 18s: pass}
    - {do: checksum, seconds: 13, action at 4s: approve}
    - {do: drain, pod: 1, seconds: 4}
