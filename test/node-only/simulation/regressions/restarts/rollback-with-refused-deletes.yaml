# A rollback detached a pod beside two that could not be deleted.

with refused writes:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    maxUnavailable: 90%
    replicas: 7
    endsAlone: true
    clockOffsetMs: 424
    nodesAheadMs: 16171
    hasSecret: false
    startsInMs: 0
  events:
    - {do: scale, replicas: 4, seconds: 21, refuse at 4s: [patch, delete], refuse at 11s: [delete]}
    - {do: wait, seconds: 9}
    - {do: slow, seconds: 17}
    - {do: kill, pod: 3, seconds: 11}
    - {do: die, isCaughtUp: false, seconds: 6}
    - {do: wait, seconds: 8}
    - {do: slow, seconds: 7, refuse at 3s: [delete, evict, sets]}
    - {do: wait, seconds: 11}
    - {do: edit, seconds: 13}
    - {do: edit, seconds: 11}
    - {do: renew, seconds: 19, refuse at 2s: [delete]}
    - {do: edit, seconds: 11}
    - {do: wait, seconds: 19}
    - {do: autoscaler, seconds: 18, add at 5s: 1, add at 10s: -1}
    - {do: edit, seconds: 12, add at 0s: 1, add at 5s: -1}
    - {do: budget, minAvailable: 8, seconds: 16, add at 15s: 1}
    - {do: back, seconds: 10, add at 5s: 1}
    - {do: kill, pod: 4, seconds: 10}
    - {do: edit, seconds: 20, add at 0s: 1, add at 10s: 1, add at 15s: 1}
    - {
        do: edit,
        seconds: 22,
        add at 0s: -1,
        add at 5s: 1,
        refuse at 7s: [patch, delete],
        add at 10s: -1,
        add at 20s: 1,
        refuse at 21s: [delete]
      }
    - {do: applied again, seconds: 5, refuse at 3s: [delete, sets]}
    - {do: bad, seconds: 16, add at 5s: 1, add at 10s: -1}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 5%, seconds: 6, add at 0s: -1, add at 5s: 1}
    - {do: applied again, seconds: 1, add at 0s: -1}
    - {do: autoscaler, seconds: 6}
