# A canary reloads while other pods are not Ready.

without actions:
  settings:
    releases: WithConfig
    replicas: 2
    kind: Deployment
    strategy: {surge: 2, unavailable: 0}
    hasSidecars: true
    startsInMs: 2000
  events:
    - {do: release, seconds: 36}
    - {do: bad edit, seconds: 34}
    - {do: wait, seconds: 15}
    - {do: die, seconds: 37}
    - {do: drain, pod: 1, seconds: 22}
    - {do: drain, pod: 0, seconds: 15}
    - {do: bad edit, seconds: 21}
    - {do: wait, seconds: 1}
    - {do: release, templateDelaySeconds: 3, seconds: 19}
    - {do: freeze, seconds: 17}
    - {do: wait, seconds: 18}
    - {do: rollback, templateDelaySeconds: 4, seconds: 39}
    - {do: leader, seconds: 33}
    - {do: wait, seconds: 28}

with actions:
  settings:
    releases: WithConfig
    replicas: 2
    kind: Deployment
    strategy: {surge: 2, unavailable: 0}
    hasSidecars: true
    startsInMs: 2000
    onFailure: Pause
    gate: errors
  events:
    - {do: release, seconds: 36, action at 9s: retry, action at 13s: approve}
    - {do: bad edit, seconds: 34, action at 11s: promote, gate at 11s: pass, action at 33s: approve}
    - {do: wait, seconds: 15, action at 0s: retry, action at 14s: approve}
    - {do: die, seconds: 37, action at 0s: resume, action at 17s: promote}
    - {do: drain, pod: 1, seconds: 22}
    - {do: drain, pod: 0, seconds: 15, action at 1s: promote fully, action at 13s: promote fully}
    - {do: bad edit, seconds: 21, gate at 2s: fail}
    - {do: wait, seconds: 1}
    - {do: release, templateDelaySeconds: 3, seconds: 19}
    - {do: freeze, seconds: 17}
    - {do: wait, seconds: 18}
    - {
        do: rollback,
        templateDelaySeconds: 4,
        seconds: 39,
        action at 15s: approve,
        action at 26s: resume
      }
    - {do: leader, seconds: 33, action at 3s: approve, gate at 15s: pass}
    - {do: wait, seconds: 28, gate at 16s: no answer, gate at 17s: pass}
