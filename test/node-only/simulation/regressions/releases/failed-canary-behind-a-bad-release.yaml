# A StatefulSet's failed canary could not be deleted, and stayed down behind a bad release.
with refused writes:
  settings:
    releases: WithConfig
    replicas: 4
    kind: StatefulSet
    hasSidecars: false
    startsInMs: 1000
    lag:
      {
        probe: {kind: http, periodSeconds: 2, failureThreshold: 1},
        reloadsInMs: 8000,
        servesWhileReloading: false,
        hasVerify: false,
        hasMinBake: false
      }
  events:
    - {do: bad edit, seconds: 24, refuse at 3s: [delete, evict], refuse at 9s: [delete]}
    - {do: rollback, seconds: 16}
    - {do: leader, seconds: 18, refuse at 17s: [copies, delete]}
    - {do: freeze, seconds: 17}
    - {do: drain, pod: 2, seconds: 36, refuse at 20s: [delete], refuse at 32s: [copies, delete]}
    - {do: bad release, templateDelaySeconds: 0, seconds: 8}
    - {
        do: release,
        seconds: 31,
        refuse at 13s: [delete],
        refuse at 17s: [status, patch, delete, sets]
      }
    - {do: template alone, seconds: 13}
    - {do: freeze, seconds: 13}
    - {do: bad checksum, seconds: 7}
    - {do: leader, seconds: 4}
    - {do: wait, seconds: 23, refuse at 22s: [delete]}
    - {do: drain, pod: 3, seconds: 36, refuse at 30s: [patch, delete]}
    - {do: bad checksum, seconds: 23}
