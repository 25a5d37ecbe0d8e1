# A workload grew while its first canary was crashing, and the new pods got the edit.

under one policy:
  settings:
    kind: Deployment
    replicas: 2
    startsInMs: 1000
    apiReplicas: 1
    apiLacksSurge: false
    refusesWrites: false
  events:
    - {do: wait, workload: api, seconds: 33}
    - {do: drain, workload: web, pod: 1, seconds: 43}
    - {do: edit, workload: api, text: good, seconds: 33}
    - {do: edit, workload: api, text: good, seconds: 5}
    - {do: wait, workload: api, seconds: 46}
    - {do: wait, workload: web, seconds: 3}
    - {do: edit, workload: api, text: only web, seconds: 11}
    - {do: scale, workload: web, replicas: 3, seconds: 12}
    - {do: scale, workload: api, replicas: 5, seconds: 1}
    - {do: edit, workload: web, text: bad, seconds: 28}

under two policies:
  settings:
    kind: Deployment
    replicas: 2
    startsInMs: 1000
    apiReplicas: 1
    apiLacksSurge: false
    refusesWrites: false
  events:
    - {do: wait, workload: api, seconds: 33}
    - {do: drain, workload: web, pod: 1, seconds: 43}
    - {do: edit, workload: api, text: good, seconds: 33}
    - {do: edit, workload: api, text: good, seconds: 5}
    - {do: wait, workload: api, seconds: 46}
    - {do: wait, workload: web, seconds: 3}
    - {do: edit, workload: api, text: only web, seconds: 11}
    - {do: scale, workload: web, replicas: 3, seconds: 12}
    - {do: scale, workload: api, replicas: 5, seconds: 1}
    - {do: edit, workload: web, text: bad, seconds: 28}
