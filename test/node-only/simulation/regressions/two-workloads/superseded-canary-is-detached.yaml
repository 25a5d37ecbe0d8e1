# A superseded canary was detached although the stable ReplicaSet had all replicas.
under two policies:
  settings:
    kind: Deployment
    replicas: 1
    startsInMs: 3000
    lag:
      {
        probe: {kind: http, periodSeconds: 30, failureThreshold: 3},
        reloadsInMs: 19000,
        servesWhileReloading: false,
        hasVerify: true,
        hasMinBake: false
      }
    apiReplicas: 3
    apiLacksSurge: true
    refusesWrites: true
  events:
    - {do: edit, workload: api, text: good, seconds: 33}
    - {
        do: release both,
        workload: api,
        text: good,
        seconds: 39,
        refuse at 1s: [patch, delete, sets]
      }
    - {do: wait, workload: web, seconds: 35, refuse at 27s: [delete]}
    - {do: drain, workload: api, pod: 0, seconds: 40}
    - {do: leader, workload: web, seconds: 16, refuse at 14s: [status, patch, delete]}
    - {do: scale, workload: web, replicas: 5, seconds: 21}
    - {do: release one, workload: web, text: good, seconds: 19, refuse at 16s: [delete]}
    - {do: edit, workload: api, text: only web, seconds: 45}
    - {do: edit, workload: api, text: good, seconds: 1}
    - {do: wait, workload: api, seconds: 35}
