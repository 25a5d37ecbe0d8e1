# The Deployment was scaled down while the status could not be written, and its old cap let the release reach all pods.

with refused writes:
  settings:
    releases: All
    replicas: 7
    kind: Deployment
    strategy: {surge: 0, unavailable: 1}
    hasSidecars: false
    startsInMs: 3000
    lag:
      {
        probe: {kind: http, periodSeconds: 5, failureThreshold: 3},
        reloadsInMs: 2000,
        servesWhileReloading: false,
        hasVerify: false,
        hasMinBake: false
      }
  events:
    - {do: release, seconds: 29, refuse at 13s: [status, delete, evict]}
    - {do: scale, replicas: 3, seconds: 8}
