# A pod reloaded in the second of a scale-up, while two pods were missing.
without actions:
  settings:
    releases: All
    replicas: 6
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: true
    startsInMs: 1000
    lag:
      {
        probe: {kind: exec, periodSeconds: 10, failureThreshold: 3},
        reloadsInMs: 2000,
        servesWhileReloading: false,
        hasVerify: true,
        hasMinBake: false
      }
  events:
    - {do: scale, replicas: 5, seconds: 27}
    - {do: drain, pod: 0, seconds: 27}
    - {do: wait, seconds: 16}
    - {do: release, seconds: 39}
    - {do: edit, seconds: 39}
    - {do: scale, replicas: 7, seconds: 10}
    - {do: die, seconds: 16}
    - {do: wait, seconds: 2}
    - {do: drain, pod: 3, seconds: 30}
    - {do: wait, seconds: 1}
    - {do: template alone, seconds: 18}
    - {do: edit, seconds: 5}
    - {do: die, seconds: 8}
    - {do: bad edit, seconds: 40}
