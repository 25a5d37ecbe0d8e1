# Our rollout had taken the only pod. After a scale-up, the next release skipped its waves.

under two policies:
  settings:
    kind: StatefulSet
    replicas: 2
    startsInMs: 0
    lag:
      {
        probe: {kind: http, periodSeconds: 30, failureThreshold: 3},
        reloadsInMs: 2000,
        servesWhileReloading: true,
        hasVerify: true,
        hasMinBake: false
      }
    apiReplicas: 1
    apiLacksSurge: true
    refusesWrites: true
  events:
    - {
        do: release both,
        workload: web,
        text: only web,
        seconds: 22,
        refuse at 5s: [status, evict, sets]
      }
    - {do: release both, workload: web, text: only web, seconds: 3}
    - {
        do: scale,
        workload: api,
        replicas: 2,
        seconds: 40,
        refuse at 28s: [evict],
        refuse at 30s: [copies, evict],
        refuse at 38s: [evict]
      }
