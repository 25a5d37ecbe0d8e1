# A workload grew while its first canary was crashing, and the new pods got the edit.

under one policy:
  settings:
    kind: Deployment
    replicas: 5
    startsInMs: 3000
    apiReplicas: 3
    apiLacksSurge: true
    refusesWrites: true
  events:
    - {
        do: edit,
        workload: web,
        text: only web,
        seconds: 34,
        refuse at 4s: [status, delete],
        refuse at 9s: [delete]
      }
    - {do: scale, workload: api, replicas: 4, seconds: 42}
    - {do: leader, workload: web, seconds: 23}
    - {do: template alone, workload: api, seconds: 38}
    - {do: wait, workload: web, seconds: 18, refuse at 8s: [delete, evict]}
    - {do: edit, workload: api, text: bad, seconds: 43, refuse at 8s: [delete]}
    - {do: scale, workload: web, replicas: 4, seconds: 3}
    - {do: scale, workload: api, replicas: 2, seconds: 8}
    - {
        do: template alone,
        workload: api,
        seconds: 39,
        refuse at 14s: [copies, delete],
        refuse at 22s: [delete]
      }
    - {do: edit, workload: api, text: only web, seconds: 7}

under two policies:
  settings:
    kind: Deployment
    replicas: 5
    startsInMs: 3000
    apiReplicas: 3
    apiLacksSurge: true
    refusesWrites: true
  events:
    - {
        do: edit,
        workload: web,
        text: only web,
        seconds: 34,
        refuse at 4s: [status, delete],
        refuse at 9s: [delete]
      }
    - {do: scale, workload: api, replicas: 4, seconds: 42}
    - {do: leader, workload: web, seconds: 23}
    - {do: template alone, workload: api, seconds: 38}
    - {do: wait, workload: web, seconds: 18, refuse at 8s: [delete, evict]}
    - {do: edit, workload: api, text: bad, seconds: 43, refuse at 8s: [delete]}
    - {do: scale, workload: web, replicas: 4, seconds: 3}
    - {do: scale, workload: api, replicas: 2, seconds: 8}
    - {
        do: template alone,
        workload: api,
        seconds: 39,
        refuse at 14s: [copies, delete],
        refuse at 22s: [delete]
      }
    - {do: edit, workload: api, text: only web, seconds: 7}
