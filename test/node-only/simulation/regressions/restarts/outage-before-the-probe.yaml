# A pod is evicted in a dependency's outage that no probe shows yet. I15 allows that.
of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 50%
    replicas: 5
    endsAlone: false
    minReadyMs: 2000
    clockOffsetMs: 872
    serverAheadMs: -681
    hasSecret: true
    lag:
      {
        probe: {kind: http, periodSeconds: 1, failureThreshold: 2},
        reloadsInMs: 8000,
        servesWhileReloading: true,
        hasVerify: false,
        hasMinBake: false
      }
    startsInMs: 7000
  events:
    - {do: budget, minAvailable: 7, seconds: 19}
    - {do: wait, seconds: 21}
    - {do: edit, seconds: 17}
    - {do: scale, replicas: 6, seconds: 16}
    - {do: renew, seconds: 20}
    - {do: budget, seconds: 2}
    - {do: edit, seconds: 9}
    - {do: dependency, seconds: 23}
    - {do: renew, seconds: 15}
    - {do: wait, seconds: 22}
    - {do: dependency, seconds: 3}
    - {do: die, isCaughtUp: false, seconds: 4}
    - {do: dependency, seconds: 20}
    - {do: dependency, seconds: 25}
    - {do: die, isCaughtUp: false, seconds: 20}
    - {do: edit, seconds: 12}
    - {do: wait, seconds: 7}
    - {do: webhook, seconds: 22}
    - {do: quota, seconds: 5}
    - {do: waves, waves: [25%, 100%], maxUnavailable: 90%, seconds: 16}
    - {do: rubbish, seconds: 7}
    - {do: dependency, seconds: 21}
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 91%, seconds: 14}
    - {do: back, seconds: 9}
    - {do: applied again, seconds: 3}
