# A pod is evicted in the second in which a dependency returns. The other pods serve again.
of a StatefulSet:
  settings:
    waves: [1, 50%, 100%]
    maxUnavailable: 17%
    replicas: 2
    endsAlone: false
    clockOffsetMs: 354
    hasSecret: false
    lag:
      {
        probe: {kind: http, periodSeconds: 2, failureThreshold: 3},
        reloadsInMs: 8000,
        servesWhileReloading: false,
        hasVerify: false,
        hasMinBake: true
      }
    startsInMs: 3000
  events:
    - {do: quota, seconds: 21}
    - {do: slow, seconds: 15}
    - {do: quota, seconds: 1}
    - {do: freeze, seconds: 18}
    - {do: autoscaler, seconds: 5}
    - {do: slow, seconds: 9}
    - {do: dependency, seconds: 2}
