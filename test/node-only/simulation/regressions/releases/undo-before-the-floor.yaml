# An undone template that never had a pod was taken for the stable one, and was scaled up.
with refused writes:
  settings:
    releases: All
    replicas: 3
    kind: Deployment
    strategy: {surge: 3, unavailable: 0}
    hasSidecars: false
    startsInMs: 3000
  events:
    - {
        do: freeze,
        seconds: 32,
        refuse at 13s: [patch, sets],
        refuse at 30s: [patch],
        refuse at 31s: [patch, evict, sets]
      }
    - {do: release, seconds: 6}
    - {do: rollback, templateDelaySeconds: 1, seconds: 10, refuse at 1s: [patch]}
    - {do: bad checksum, seconds: 30, refuse at 22s: [patch, delete, sets]}
    - {
        do: scale,
        replicas: 5,
        seconds: 33,
        refuse at 9s: [patch],
        refuse at 17s: [copies, patch, evict, sets]
      }
    - {do: release, seconds: 12}
    - {
        do: freeze,
        seconds: 38,
        refuse at 3s: [patch],
        refuse at 16s: [status, copies, patch],
        refuse at 17s: [patch],
        refuse at 23s: [copies, patch]
      }
    - {do: rollback, templateDelaySeconds: 0, seconds: 30}
    - {do: wait, seconds: 16, refuse at 12s: [patch]}
    - {do: scale, replicas: 0, seconds: 8}
    - {do: edit, seconds: 8}
    - {do: die, seconds: 28, refuse at 8s: [patch, delete, evict], refuse at 10s: [patch]}
    - {do: template alone, templateDelaySeconds: 0, seconds: 21}
    - {do: bad checksum, seconds: 36}
