# A revert exceeded the surge: a Ready pod did not count, because its node's clock was ahead.
with refused writes:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    maxUnavailable: 42%
    replicas: 2
    endsAlone: false
    clockOffsetMs: 42
    nodesAheadMs: 16502
    hasSecret: true
    startsInMs: 2000
  events:
    - {do: applied again, seconds: 7, refuse at 6s: [delete]}
    - {do: wait, seconds: 8}
    - {do: wait, seconds: 9}
    - {do: waves, waves: [1, 50%, 100%], maxUnavailable: 3%, seconds: 12}
    - {
        do: budget,
        minAvailable: 7,
        seconds: 14,
        refuse at 3s: [delete],
        refuse at 5s: [delete, evict]
      }
    - {do: edit, seconds: 15, refuse at 7s: [delete]}
    - {do: wait, seconds: 3}
    - {do: back, seconds: 11, refuse at 8s: [delete]}
    - {do: bad, seconds: 3}
    - {do: kill, pod: 1, seconds: 6}
    - {do: applied again, seconds: 14}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 38%, seconds: 13}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 25%, seconds: 2}
    - {do: slow, seconds: 8, refuse at 4s: [delete]}
    - {do: bad, seconds: 23}
    - {
        do: waves,
        waves: [1, 50%, 100%],
        maxUnavailable: 14%,
        seconds: 23,
        refuse at 7s: [delete, sets],
        refuse at 20s: [delete]
      }
    - {do: back, seconds: 17}
    - {do: wait, seconds: 14}
    - {
        do: leader,
        podsLateMs: 2000,
        delaySeconds: 3,
        isCaughtUp: true,
        seconds: 19,
        refuse at 12s: [copies, delete],
        refuse at 21s: [delete]
      }
    - {do: leader, podsLateMs: 2000, delaySeconds: 0, isCaughtUp: false, seconds: 2}
    - {do: scale, replicas: 5, seconds: 6}
    - {do: slow, seconds: 3}
    - {do: budget, seconds: 16}
    - {do: budget, minAvailable: 3, seconds: 16}
    - {do: die, isCaughtUp: true, seconds: 4}
