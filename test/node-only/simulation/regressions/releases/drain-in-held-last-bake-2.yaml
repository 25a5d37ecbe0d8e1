# A drain during a hold in the last bake started old code.

without actions:
  settings:
    releases: WithConfig
    replicas: 3
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 3000
  events:
    - {do: wait, seconds: 12}
    - {do: release, seconds: 14}
    - {do: die, seconds: 7}
    - {do: release, templateDelaySeconds: 1, seconds: 32}
    - {do: die, seconds: 24}
    - {do: die, seconds: 18}
    - {do: drain, pod: 2, seconds: 31}
    - {do: release, templateDelaySeconds: 4, seconds: 17}
    - {do: wait, seconds: 17}
    - {do: release, templateDelaySeconds: 2, seconds: 5}
    - {do: checksum, seconds: 24}
    - {do: edit, seconds: 9}
    - {do: scale, replicas: 4, seconds: 35}
    - {do: scale, replicas: 6, seconds: 10}

with actions:
  settings:
    releases: WithConfig
    replicas: 3
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 3000
    onFailure: Pause
    gate: answers
  events:
    - {do: wait, seconds: 12}
    - {do: release, seconds: 14, gate at 11s: no answer}
    - {do: die, seconds: 7}
    - {
        do: release,
        templateDelaySeconds: 1,
        seconds: 32,
        gate at 3s: pass,
        gate at 5s: pass,
        gate at 13s: pass,
        action at 26s: pause
      }
    - {do: die, seconds: 24, action at 11s: pause, action at 13s: promote, action at 19s: resume}
    - {do: die, seconds: 18, action at 7s: resume, action at 8s: pause}
    - {do: drain, pod: 2, seconds: 31, action at 8s: retry, action at 21s: abort}
    - {do: release, templateDelaySeconds: 4, seconds: 17, gate at 7s: no answer}
    - {do: wait, seconds: 17, action at 8s: retry}
    - {do: release, templateDelaySeconds: 2, seconds: 5}
    - {do: checksum, seconds: 24, action at 19s: abort}
    - {do: edit, seconds: 9, action at 0s: resume}
    - {do: scale, replicas: 4, seconds: 35}
    - {do: scale, replicas: 6, seconds: 10, action at 6s: promote fully}
