# A pod is evicted while pods without a pin have read a bad edit that no probe shows yet.
with refused writes:
  settings:
    kind: Deployment without a surge
    waves: [1, 50%, 100%]
    maxUnavailable: 87%
    replicas: 2
    unavailable: 3
    endsAlone: false
    clockOffsetMs: 435
    serverAheadMs: -17778
    hasSecret: true
    lag:
      {
        probe: {kind: http, periodSeconds: 30, failureThreshold: 3},
        reloadsInMs: 2000,
        servesWhileReloading: false,
        hasVerify: false,
        hasMinBake: false
      }
    startsInMs: 2000
  events:
    - {do: waves, waves: [1, 2, 3, 100%], maxUnavailable: 16%, seconds: 21}
    - {do: edit, seconds: 11}
    - {do: autoscaler, seconds: 20, add at 0s: -1, refuse at 18s: [status, copies]}
    - {do: applied again, seconds: 14, add at 0s: 1, add at 5s: 1, add at 10s: 1}
    - {do: autoscaler, seconds: 8}
    - {do: edit, seconds: 17}
    - {do: slow, seconds: 12, refuse at 7s: [status]}
