# The wave shrank while the status could not be written, and new pods still took its old slots.

with refused writes:
  settings:
    kind: Deployment
    waves: [1, 50%, 100%]
    maxUnavailable: 28%
    replicas: 2
    endsAlone: true
    clockOffsetMs: 754
    nodesAheadMs: 27988
    hasSecret: false
    lag:
      {
        probe: {kind: http, periodSeconds: 1, failureThreshold: 2},
        reloadsInMs: 19000,
        servesWhileReloading: false,
        hasVerify: false,
        hasMinBake: false
      }
    startsInMs: 0
  events:
    - {do: scale, replicas: 1, seconds: 6}
    - {do: renew, seconds: 16}
    - {do: wait, seconds: 20}
    - {do: kill, pod: 0, seconds: 2}
    - {do: kill, pod: 0, seconds: 18, refuse at 5s: [patch, delete, sets]}
    - {do: wait, seconds: 4}
    - {
        do: autoscaler,
        seconds: 16,
        add at 0s: -1,
        refuse at 4s: [delete],
        add at 5s: -1,
        refuse at 10s: [delete, sets],
        add at 15s: 1
      }
    - {do: edit, seconds: 7, add at 0s: 1, add at 5s: -1}
    - {do: bad, seconds: 4}
    - {do: applied again, seconds: 2, add at 0s: -1}
    - {do: wait, seconds: 25, add at 0s: 1, refuse at 3s: [delete], add at 5s: -1, add at 15s: 1}
    - {do: edit, seconds: 11, add at 5s: -1, add at 10s: -1}
    - {do: scale, replicas: 8, seconds: 1}
    - {
        do: scale,
        replicas: 6,
        seconds: 25,
        add at 0s: 1,
        add at 5s: -1,
        refuse at 13s: [status, delete],
        add at 15s: -1,
        add at 20s: -1
      }
    - {do: back, seconds: 11, add at 0s: -1, add at 5s: -1, add at 10s: 1}
    - {do: back, seconds: 7, add at 0s: 1}
