# Made by hack/generate/deploy.ts from charts/fleet-reload: change the chart. Apply the CRDs before this file.
apiVersion: v1
kind: Namespace
metadata:
  name: fleet-reload-system
  labels: { pod-security.kubernetes.io/enforce: restricted }
---
# Source: fleet-reload/templates/priority.yaml
# Pods that are created before the webhook is running are not protected, so our pods are scheduled first. They never preempt other pods.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: fleet-reload
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
value: 1000000
preemptionPolicy: Never
description: The pods of Fleet Reload are scheduled before those of apps, and preempt none.
---
# Source: fleet-reload/templates/network.yaml
# Allows ingress to the operator's sidecar and metrics ports from anywhere, and to its slot port from the webhook only.
# Kubelet probes still work, because a node can always reach its own pods.
# The open ports have no peer selector, because the API server and hostNetwork pods connect from node addresses, which no selector matches.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: fleet-reload
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: fleet-reload
      app.kubernetes.io/instance: fleet-reload
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { protocol: TCP, port: 8443 }
        - { protocol: TCP, port: 9090 }
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: fleet-reload-webhook
              app.kubernetes.io/instance: fleet-reload
      ports:
        - { protocol: TCP, port: 9443 }
---
# Source: fleet-reload/templates/network.yaml
# Allows ingress to the webhook's admission and metrics ports.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: fleet-reload-webhook
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: fleet-reload-webhook
      app.kubernetes.io/instance: fleet-reload
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { protocol: TCP, port: 9443 }
        - { protocol: TCP, port: 9090 }
---
# Source: fleet-reload/templates/disruption.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: fleet-reload
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  minAvailable: 1
  # A pod that crashes serves nobody, so it must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: fleet-reload
      app.kubernetes.io/instance: fleet-reload
---
# Source: fleet-reload/templates/webhook.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: fleet-reload-webhook
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  minAvailable: 1
  # A pod that crashes serves nobody, so it must not block a drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: fleet-reload-webhook
      app.kubernetes.io/instance: fleet-reload
---
# Source: fleet-reload/templates/access.yaml
# The operator's permissions. Sidecars have no API access.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: fleet-reload
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
---
# Source: fleet-reload/templates/webhook.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: fleet-reload-webhook
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
---
# Source: fleet-reload/templates/access.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: fleet-reload
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
rules:
  # Read policies and update their status. account.yaml restricts other writes to generated policies.
  - apiGroups: [fleetreload.dev]
    resources: [reloadpolicies]
    verbs: [list, watch, create, patch, delete]
  - apiGroups: [fleetreload.dev]
    resources: [reloadpolicies/status]
    verbs: [patch]
  - apiGroups: [fleetreload.dev]
    resources: [reloads/status, reloadrequests/status]
    verbs: [patch]
  # Record each rollout in a Reload, and delete records beyond revisionHistoryLimit.
  - apiGroups: [fleetreload.dev]
    resources: [reloads]
    verbs: [list, watch, create, delete]
  # Handle users' requests, and delete old ones. The operator cannot create or change a request.
  - apiGroups: [fleetreload.dev]
    resources: [reloadrequests]
    verbs: [list, watch, delete]
  # Watch the pods that policies select.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  # Replace pods: detach a pod from its ReplicaSet, then remove it once its replacement is serving. Failed pods are deleted.
  # account.yaml restricts which fields can be changed.
  - apiGroups: [""]
    resources: [pods]
    verbs: [patch, delete]
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  # Read replica counts, update strategies and templates, so that config stays with the template that it was released with.
  - apiGroups: [apps]
    resources: [deployments, statefulsets, daemonsets, replicasets, controllerrevisions]
    verbs: [list, watch]
  - apiGroups: [argoproj.io]
    resources: [rollouts]
    verbs: [list, watch]
  # Resize ReplicaSets to roll out a Deployment's template in waves. account.yaml restricts which fields can be changed.
  - apiGroups: [apps]
    resources: [replicasets]
    verbs: [patch]
  # Check whether another kind of controller, such as a CloneSet, re-creates its pods, and read its replica count.
  - apiGroups: ["*"]
    resources: ["*/scale"]
    verbs: [get]
  # Check how many disruptions are allowed before replacing a pod.
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list, watch]
  # An autoscaler indicates that a single-replica workload can run two pods at once, and limits the sidecar's requests.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [list, watch]
  # Resolve the Service of a metrics gate, and check that it leads to a pod in the same namespace.
  - apiGroups: [""]
    resources: [services, pods]
    verbs: [get]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  # Fit the sidecar's resources to the namespace's constraints, and the history to its quota.
  - apiGroups: [""]
    resources: [limitranges, resourcequotas]
    verbs: [list, watch]
  # Read sources, and store copies of each revision and of the stable content as objects of the same kind.
  # RBAC cannot grant access by label, so account.yaml rejects writes to objects that the operator did not create.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, watch, create, update, delete]
  # Record Events, and list them to find out why a StatefulSet or DaemonSet cannot create a pod, or which probe a canary failed.
  - apiGroups: [""]
    resources: [events]
    verbs: [create, list]
  # Store the key for the encrypted log of a failed pod.
  - apiGroups: [fleetreload.dev]
    resources: [logkeys]
    verbs: [create]
  # Grant access to Secrets and logs in each namespace that has opted in. protected.yaml rejects all other RoleBindings.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: ["fleet-reload-protected"]
    verbs: [get, bind]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    resourceNames: ["fleet-reload-protected"]
    verbs: [list, watch, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    verbs: [create]
  # Read Node metadata to spread waves across zones.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list, watch]
  # Read Namespace metadata, such as the freeze annotation.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [list, watch]
  # Write the secret paths and the CA bundle into this release's webhook configuration.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    resourceNames: [fleet-reload]
    verbs: [list, watch, patch]
  # Authenticate sidecars. Each token is only valid for its own pod.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
---
# Source: fleet-reload/templates/class.yaml
# Classes are read by the operator and the webhook.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: fleet-reload-classes
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
rules:
  - apiGroups: [fleetreload.dev]
    resources: [reloadclasses]
    verbs: [get, list, watch]
---
# Source: fleet-reload/templates/default-class.yaml
# The operator restores the class if somebody deletes it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: fleet-reload-class-restorer
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
rules:
  - { apiGroups: [fleetreload.dev], resources: [reloadclasses], verbs: [create] }
---
# Source: fleet-reload/templates/protected.yaml
# The chart does not bind this role. The operator binds it to itself in each namespace that has the fleetreload.dev/protect label.
# The role owns those RoleBindings, so Kubernetes deletes them after an uninstall.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: fleet-reload-protected
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
rules:
  # Count log lines for the `errors` gate, and keep the encrypted log of a failed pod.
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  # Read Secret sources. Their copies are also Secrets, so they are protected by the same permissions.
  # A metrics gate's token is only sent to the origin in its Secret's fleetreload.dev/send-to annotation,
  # so policy authors cannot use the gate to read Secrets.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, list, watch, create, update, delete]
---
# Source: fleet-reload/templates/roles.yaml
# Adds Fleet Reload resources to the built-in user roles.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: fleet-reload-view
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [fleetreload.dev]
    resources: [reloadpolicies, reloads, reloadrequests]
    verbs: [get, list, watch]
  # This has an effect only for users who have the role in the whole cluster.
  - apiGroups: [fleetreload.dev]
    resources: [reloadclasses]
    verbs: [get, list, watch]
  # Requests the key of an encrypted log: see log-keys.yaml, which denies every change.
  # An update never returns the stored key. Do not add patch or delete, which can return it.
  - apiGroups: [fleetreload.dev]
    resources: [logkeys]
    verbs: [update]
---
# Source: fleet-reload/templates/roles.yaml
# Allows users to approve, pause, promote, abort and retry rollouts, and to request another revision.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: fleet-reload-approver
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    # Namespace admins can only grant permissions that they hold themselves.
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [fleetreload.dev]
    resources: [reloadpolicies, reloads, reloadrequests]
    verbs: [get, list, watch]
  - apiGroups: [fleetreload.dev]
    resources: [reloadrequests]
    verbs: [create]
  # verbs.yaml checks these verbs when a user creates a request to approve or promote.
  - apiGroups: [fleetreload.dev]
    resources: [reloads]
    verbs: [approve, promote]
---
# Source: fleet-reload/templates/roles.yaml
# A policy author can signal apps and send the namespace's Secrets to selected pods. The edit role already allows both,
# through exec and read access to Secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: fleet-reload-edit
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [fleetreload.dev]
    resources: [reloadpolicies, reloadrequests]
    verbs: [get, list, watch, create, patch, update, delete, deletecollection]
  - apiGroups: [fleetreload.dev]
    resources: [reloads]
    verbs: [get, list, watch, delete, deletecollection]
---
# Source: fleet-reload/templates/webhook.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: fleet-reload-webhook
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
rules:
  # Read the secret paths, which prove that a request comes from the API server.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    resourceNames: [fleet-reload]
    verbs: [list, watch]
  # Read policies to find out which pods they select and which revision new pods should start with.
  - apiGroups: [fleetreload.dev]
    resources: [reloadpolicies]
    verbs: [list, watch]
  # Keep the sidecar's requests small under an autoscaler.
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [list, watch]
  # Keep workloads moving when there is no leader: remove ReplicaSet bounds (account.yaml rejects all other changes) and detect changes to held workloads.
  - apiGroups: [apps]
    resources: [replicasets]
    verbs: [list, patch]
  - apiGroups: [apps]
    resources: [deployments, statefulsets, daemonsets]
    verbs: [get]
  # End a detached pod whose Deployment is scaled to zero when there is no leader. account.yaml rejects the deletion of any other pod.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, delete]
  # Notice the fix of a refused edit when there is no leader. Otherwise `helm upgrade` would succeed on the old config.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
  # Without a leader, a held DaemonSet must still leave a node whose labels have changed.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
---
# Source: fleet-reload/templates/access.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: fleet-reload
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: fleet-reload
subjects:
  - kind: ServiceAccount
    name: fleet-reload
    namespace: fleet-reload-system
---
# Source: fleet-reload/templates/class.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: fleet-reload-classes
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: fleet-reload-classes }
subjects:
  - { kind: ServiceAccount, name: fleet-reload, namespace: fleet-reload-system }
  - { kind: ServiceAccount, name: fleet-reload-webhook, namespace: fleet-reload-system }
---
# Source: fleet-reload/templates/default-class.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: fleet-reload-class-restorer
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: fleet-reload-class-restorer }
subjects:
  - { kind: ServiceAccount, name: fleet-reload, namespace: fleet-reload-system }
---
# Source: fleet-reload/templates/webhook.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: fleet-reload-webhook
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: fleet-reload-webhook
subjects:
  - kind: ServiceAccount
    name: fleet-reload-webhook
    namespace: fleet-reload-system
---
# Source: fleet-reload/templates/access.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: fleet-reload
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [fleet-reload]
    verbs: [get, update]
  # RBAC cannot restrict create requests by name.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  # Move the leader label, which the sidecar Service selects, to the leader's pod. Watch the replicas to detect when the leader's container exits.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch, patch]
  # Manage the CA key, the key for Secret digests, and the webhook's keys.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [fleet-reload-ca, fleet-reload-digest-key, fleet-reload-webhook-keys]
    verbs: [get]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [fleet-reload-ca, fleet-reload-webhook-keys]
    verbs: [update]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  # Report scrapes that lack the metrics token.
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
---
# Source: fleet-reload/templates/metrics-token.yaml
# The operator creates the token that Prometheus must send. Each program that serves metrics watches it.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: fleet-reload-metrics-token
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
rules:
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [fleet-reload-metrics-token]
    verbs: [list, watch]
---
# Source: fleet-reload/templates/webhook.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: fleet-reload-webhook-keys
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
rules:
  # The webhook's certificate, issued by the leader or cert-manager, and its credentials for calling the leader. This does not include the CA key.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [fleet-reload-webhook-keys]
    verbs: [list, watch]
---
# Source: fleet-reload/templates/access.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: fleet-reload
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: fleet-reload
subjects:
  - kind: ServiceAccount
    name: fleet-reload
    namespace: fleet-reload-system
---
# Source: fleet-reload/templates/metrics-token.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: fleet-reload-metrics-token
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: fleet-reload-metrics-token }
subjects:
  - { kind: ServiceAccount, name: fleet-reload, namespace: fleet-reload-system }
  - { kind: ServiceAccount, name: fleet-reload-webhook, namespace: fleet-reload-system }
---
# Source: fleet-reload/templates/webhook.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: fleet-reload-webhook-keys
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: fleet-reload-webhook-keys
subjects:
  - kind: ServiceAccount
    name: fleet-reload-webhook
    namespace: fleet-reload-system
---
# Source: fleet-reload/templates/injection.yaml
# Pins new pods that a policy selects, or injects the sidecar, in namespaces with the fleetreload.dev/protect label.
# The webhook server is defined in webhook.yaml.
apiVersion: v1
kind: Service
metadata:
  name: fleet-reload-webhook
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  selector:
    app.kubernetes.io/name: fleet-reload-webhook
    app.kubernetes.io/instance: fleet-reload
  ports:
    - { name: webhook, port: 443, targetPort: webhook }
---
# Source: fleet-reload/templates/services.yaml
# Sidecars connect to this Service. It selects only the leader, which has the label while it holds the Lease.
apiVersion: v1
kind: Service
metadata:
  name: fleet-reload
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  selector:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    fleetreload.dev/leader: "true"
  # The leader of a new install becomes Ready only after the webhook has reached it.
  publishNotReadyAddresses: true
  ports:
    - { name: link, port: 8443, targetPort: link }
    # The webhook uses this port to ask the leader which revision a new pod should start with.
    - { name: slots, port: 9443, targetPort: slots }
---
# Source: fleet-reload/templates/services.yaml
# Exposes metrics from all operator and webhook replicas. The `fleetreload_leader` metric identifies the active one.
apiVersion: v1
kind: Service
metadata:
  name: fleet-reload-metrics
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  selector:
    app.kubernetes.io/part-of: fleet-reload
    app.kubernetes.io/instance: fleet-reload
  ports:
    - { name: http, port: 9090, targetPort: http }
---
# Source: fleet-reload/templates/deployment.yaml
# One replica is the leader and the others are standbys. Starting or changing the leader does not reload any pods.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fleet-reload
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: fleet-reload
      app.kubernetes.io/instance: fleet-reload
  template:
    metadata:
      labels:
        app.kubernetes.io/name: fleet-reload
        app.kubernetes.io/instance: fleet-reload
        app.kubernetes.io/version: "0.2.0"
        app.kubernetes.io/part-of: fleet-reload
    spec:
      serviceAccountName: fleet-reload
      terminationGracePeriodSeconds: 10
      priorityClassName: fleet-reload
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        # These pods keep no state, so they leave a dead node after 30 seconds. The default is five minutes.
        - { key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30 }
        - { key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30 }
      # The user comes from the image, unless the platform assigns one.
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 1
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: fleet-reload
                    app.kubernetes.io/instance: fleet-reload
      containers:
        - name: operator
          image: localhost/fleet-reload-operator:dev
          imagePullPolicy: IfNotPresent
          args:
            - --service=fleet-reload
            - --lease=fleet-reload
            - --lease-duration=15s
            - --renew-deadline=10s
            - --retry-period=2s
            - --secrets=true
            - --role=fleet-reload-protected:fleet-reload
            - --excluded-namespaces=kube-node-lease
            - --link-groups=X25519:P-256
            - --metrics-secret=fleet-reload-metrics-token
            - --log-level=info
            - --webhook-service=fleet-reload-webhook
            - --webhook-port=9443
            - --webhook-keys=fleet-reload-webhook-keys
            - --webhook-configuration=fleet-reload
            - --write-ca-bundle=true
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            # Node.js uses up to half of its thread pool for DNS lookups. With the default of 4, one namespace's gates could block all others.
            - { name: UV_THREADPOOL_SIZE, value: "32" }
          ports:
            - { name: link, containerPort: 8443 }
            - { name: http, containerPort: 9090 }
            - { name: probes, containerPort: 9091 }
            - { name: slots, containerPort: 9443 }
          readinessProbe:
            httpGet: { path: /readyz, port: probes }
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /healthz, port: probes }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          startupProbe:
            httpGet: { path: /healthz, port: probes }
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 60
          resources:
            limits:
              memory: 1536Mi
            requests:
              cpu: 50m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
---
# Source: fleet-reload/templates/webhook.yaml
# Untrusted clients can reach the admission webhook, so it runs separately from the operator, with its own CPU and memory limits.
# It writes only while the operator is down or failing.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fleet-reload-webhook
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: fleet-reload-webhook
      app.kubernetes.io/instance: fleet-reload
  template:
    metadata:
      labels:
        app.kubernetes.io/name: fleet-reload-webhook
        app.kubernetes.io/instance: fleet-reload
        app.kubernetes.io/part-of: fleet-reload
        app.kubernetes.io/version: "0.2.0"
    spec:
      serviceAccountName: fleet-reload-webhook
      terminationGracePeriodSeconds: 10
      priorityClassName: fleet-reload
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        # These pods keep no state, so they leave a dead node after 30 seconds. The default is five minutes.
        - { key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30 }
        - { key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30 }
      # The user comes from the image, unless the platform assigns one.
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      dnsPolicy: ClusterFirst
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: fleet-reload-webhook
              app.kubernetes.io/instance: fleet-reload
      containers:
        - name: webhook
          image: localhost/fleet-reload-operator:dev
          imagePullPolicy: IfNotPresent
          # The WebAssembly optimizer is off, to save memory. The JavaScript compilers stay on: they halve the CPU for a large pod.
          command: [/usr/bin/node, --disable-sigusr1, --max-semi-space-size=4, --no-wasm-tier-up, --no-wasm-dynamic-tiering, --liftoff-only, /app/webhook.mjs]
          args:
            - --service=fleet-reload
            - --port=9443
            - --http-port=9090
            - --probe-port=9091
            - --configuration=fleet-reload
            - --keys=fleet-reload-webhook-keys
            - --sidecar-image=localhost/fleet-reload-sidecar:dev
            - --metrics-secret=fleet-reload-metrics-token
            - --log-level=info
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
          ports:
            - { name: webhook, containerPort: 9443 }
            - { name: http, containerPort: 9090 }
            - { name: probes, containerPort: 9091 }
          readinessProbe:
            httpGet: { path: /readyz, port: probes }
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /healthz, port: probes }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          startupProbe:
            httpGet: { path: /healthz, port: probes }
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 60
          resources:
            limits:
              cpu: 500m
              memory: 256Mi
            requests:
              cpu: 25m
              memory: 96Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
---
# Source: fleet-reload/templates/injection.yaml
# The operator gives each entry a secret path, and it or cert-manager sets caBundle. Both are omitted, so that an upgrade leaves them alone.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: fleet-reload
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
  annotations:
    # Without this, AKS rewrites each namespaceSelector, and the next upgrade conflicts with that change.
    admissions.enforcer/disabled: "true"
webhooks:
  - name: inject.webhook.fleetreload.dev
    admissionReviewVersions: [v1]
    clientConfig:
      service: { namespace: fleet-reload-system, name: fleet-reload-webhook, port: 443 }
    rules:
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods], scope: Namespaced }
    matchPolicy: Equivalent
    objectSelector:
      matchExpressions:
        - { key: fleetreload.dev/inject, operator: NotIn, values: ["false"] }
    namespaceSelector:
      matchExpressions:
        - { key: fleetreload.dev/protect, operator: In, values: ["true", manual] }
        - { key: fleetreload.dev/off, operator: NotIn, values: ["true", cluster] }
        # System pods and Fleet Reload's own pods must be able to start without the webhook.
        - { key: kubernetes.io/metadata.name, operator: NotIn, values: ["kube-system","fleet-reload-system","kube-node-lease"] }
    failurePolicy: Ignore
    timeoutSeconds: 3
    reinvocationPolicy: Never
    # The pod takes a slot in a wave.
    sideEffects: NoneOnDryRun
  # Containers that other webhooks add may read the files, too. The API server also repeats a call that has timed out, so only this short entry is repeated.
  # A replica on a dead node then delays a pod by at most 3 + 1 + 1 seconds.
  - name: reinject.webhook.fleetreload.dev
    admissionReviewVersions: [v1]
    clientConfig:
      service: { namespace: fleet-reload-system, name: fleet-reload-webhook, port: 443 }
    rules:
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods], scope: Namespaced }
    matchPolicy: Equivalent
    objectSelector:
      matchExpressions:
        - { key: fleetreload.dev/inject, operator: NotIn, values: ["false"] }
    namespaceSelector:
      matchExpressions:
        - { key: fleetreload.dev/protect, operator: In, values: ["true", manual] }
        - { key: fleetreload.dev/off, operator: NotIn, values: ["true", cluster] }
        # System pods and Fleet Reload's own pods must be able to start without the webhook.
        - { key: kubernetes.io/metadata.name, operator: NotIn, values: ["kube-system","fleet-reload-system","kube-node-lease"] }
    failurePolicy: Ignore
    timeoutSeconds: 1
    reinvocationPolicy: IfNeeded
    sideEffects: NoneOnDryRun
  # A refused template of a StatefulSet or DaemonSet stays refused while the webhook is unavailable, so this entry fails closed.
  # It sees only the controller's deletes of Ready pods that the operator has annotated. The operator removes the annotation for a fix.
  - name: refused-generation.webhook.fleetreload.dev
    admissionReviewVersions: [v1]
    clientConfig:
      service: { namespace: fleet-reload-system, name: fleet-reload-webhook, port: 443 }
    rules:
      - { apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods], scope: Namespaced }
    matchConditions:
      - name: the-controllers
        expression: >-
          request.userInfo.username in ['system:kube-controller-manager',
          'system:serviceaccount:kube-system:statefulset-controller', 'system:serviceaccount:kube-system:daemon-set-controller']
      - name: annotated-and-ready
        expression: >-
          oldObject != null && oldObject.metadata.?annotations[?'fleetreload.dev/refused-generation'].hasValue()
          && oldObject.status.?conditions.orValue([]).exists(it, it.type == 'Ready' && it.status == 'True')
      - { name: is-installed, expression: "authorizer.serviceAccount('fleet-reload-system', 'fleet-reload-webhook').group('').resource('secrets').namespace('fleet-reload-system').name('fleet-reload-webhook-keys').check('watch').allowed()" }
    objectSelector:
      matchExpressions:
        - { key: fleetreload.dev/inject, operator: NotIn, values: ["false"] }
    namespaceSelector:
      matchExpressions:
        - { key: fleetreload.dev/protect, operator: In, values: ["true", manual] }
        - { key: fleetreload.dev/off, operator: NotIn, values: ["true", cluster] }
        # System pods and Fleet Reload's own pods must be able to start without the webhook.
        - { key: kubernetes.io/metadata.name, operator: NotIn, values: ["kube-system","fleet-reload-system","kube-node-lease"] }
    failurePolicy: Fail
    timeoutSeconds: 1
    sideEffects: None
  # Paces workload controllers: keeps a ReplicaSet's size within its fleetreload.dev/bound label, and stops the StatefulSet and DaemonSet
  # controllers from deleting healthy pods. This entry always fails open, and never sees evictions or deletions by users.
  - name: hold.webhook.fleetreload.dev
    admissionReviewVersions: [v1]
    clientConfig:
      service: { namespace: fleet-reload-system, name: fleet-reload-webhook, port: 443 }
    rules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [replicasets], scope: Namespaced }
      - { apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods], scope: Namespaced }
    matchConditions:
      - name: the-controllers
        expression: >-
          request.userInfo.username == 'system:kube-controller-manager' || request.userInfo.username in (request.operation == 'DELETE'
          ? ['system:serviceaccount:kube-system:statefulset-controller', 'system:serviceaccount:kube-system:daemon-set-controller']
          : ['system:serviceaccount:kube-system:deployment-controller'])
    objectSelector:
      matchExpressions:
        - { key: fleetreload.dev/inject, operator: NotIn, values: ["false"] }
    namespaceSelector:
      matchExpressions:
        - { key: fleetreload.dev/protect, operator: In, values: ["true", manual] }
        - { key: fleetreload.dev/off, operator: NotIn, values: ["true", cluster] }
        # System pods and Fleet Reload's own pods must be able to start without the webhook.
        - { key: kubernetes.io/metadata.name, operator: NotIn, values: ["kube-system","fleet-reload-system","kube-node-lease"] }
    failurePolicy: Ignore
    timeoutSeconds: 4
    sideEffects: NoneOnDryRun
  # The operator and `kubectl reload doctor` create a Lease as a dry run, to test whether the API server reaches the webhook.
  - name: probe.webhook.fleetreload.dev
    admissionReviewVersions: [v1]
    clientConfig:
      service: { namespace: fleet-reload-system, name: fleet-reload-webhook, port: 443 }
    rules:
      - { apiGroups: [coordination.k8s.io], apiVersions: [v1], operations: [CREATE], resources: [leases], scope: Namespaced }
    objectSelector:
      matchExpressions:
        - { key: fleetreload.dev/probe, operator: Exists }
    namespaceSelector:
      matchExpressions:
        - { key: kubernetes.io/metadata.name, operator: In, values: ["fleet-reload-system"] }
        - { key: kubernetes.io/metadata.name, operator: NotIn, values: ["kube-system","kube-node-lease"] }
    failurePolicy: Ignore
    timeoutSeconds: 3
    sideEffects: None
---
# Source: fleet-reload/templates/account.yaml
# Restricts what the operator's account can write, because RBAC cannot express "only objects that it created". These rules also apply in the
# operator's own namespace, and to anyone who steals its token.
#
# ConfigMaps and Secrets: the operator can only write its CA, its keys and objects with its label. kept.yaml stops others from setting that label.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-account-objects
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  # A rule that cannot be evaluated rejects the write. This condition skips the rules for all other users, even while an API server is starting.
  failurePolicy: Fail
  matchConditions:
    - name: the-operator
      expression: request.userInfo.username == 'system:serviceaccount:fleet-reload-system:fleet-reload'
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [configmaps, secrets]
  variables:
    - name: mark
      expression: "object == null ? '' : object.metadata.?labels[?'fleetreload.dev/copy'].orValue('')"
    - name: markBefore
      expression: "oldObject == null ? '' : oldObject.metadata.?labels[?'fleetreload.dev/copy'].orValue('')"
    # Each namespace has a ConfigMap with the CA that pods trust. The CA key, digest key, webhook keys and metrics token are Secrets in the operator's namespace.
    - name: isCa
      expression: request.resource.resource == 'configmaps' && request.name == 'fleetreload-ca'
    - name: isKey
      expression: >-
        request.resource.resource == 'secrets' && request.namespace == 'fleet-reload-system' && request.operation != 'DELETE'
        && request.name in ['fleet-reload-ca', 'fleet-reload-digest-key', 'fleet-reload-webhook-keys', 'fleet-reload-metrics-token']
        && (oldObject == null || oldObject.metadata.?labels[?'app.kubernetes.io/managed-by'].orValue('') == 'fleet-reload')
    # A copy follows the backup labels of its source, and has them as annotations, too. Such an update changes nothing else.
    - name: isRelabelling
      expression: >-
        request.operation == 'UPDATE' && variables.markBefore != ''
        && [dyn(object), dyn(oldObject)].all(it, it.all(field, field == 'metadata' || dyn(object)[?field] == dyn(oldObject)[?field]))
        && object.metadata.?finalizers == oldObject.metadata.?finalizers
        && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences
        && [object, oldObject].all(it, it.metadata.?labels.orValue({}).all(key,
        object.metadata.?labels[?key] == oldObject.metadata.?labels[?key] || key.matches('(?i)(^|/)(no-?)?backups?$|(exclu|skip|ignore|disable|not-).*backup|(backup|velero|kasten|k10|trilio|stash[.]|k8up|cloudcasa|stork).*(exclu|skip|ignore|disable)')))
        && [object, oldObject].all(it, it.metadata.?annotations.orValue({}).all(key,
        object.metadata.?annotations[?key] == oldObject.metadata.?annotations[?key] || key.matches('(?i)(^|/)(no-?)?backups?$|(exclu|skip|ignore|disable|not-).*backup|(backup|velero|kasten|k10|trilio|stash[.]|k8up|cloudcasa|stork).*(exclu|skip|ignore|disable)')))
  validations:
    - expression: >-
        variables.isCa || variables.isKey || request.operation != 'CREATE'
        || (variables.mark == 'revision' && request.name.matches('-[0-9a-f]{16}$'))
        || (variables.mark == 'stable' && request.name.endsWith('-stable'))
        || (variables.mark == 'check' && request.name.matches('-preflight-[0-9a-f]{8}-[0-9]+$'))
      message: the operator can only create objects that have the fleetreload.dev/copy label and a matching name
    - expression: >-
        variables.isCa || variables.isKey || request.operation != 'UPDATE' || (variables.markBefore == 'stable' && variables.mark == 'stable')
        || variables.isRelabelling
      message: the operator can only update objects that have the label fleetreload.dev/copy=stable, and the backup labels of its other copies
    - expression: variables.isCa || request.operation != 'DELETE' || variables.markBefore != ''
      message: the operator can only delete objects that have the fleetreload.dev/copy label
    # Kubernetes populates a service-account-token Secret with a token for whichever account the Secret names.
    - expression: >-
        request.operation != 'CREATE' || request.resource.resource != 'secrets'
        || dyn(object).type == (request.name == 'fleet-reload-ca' ? 'kubernetes.io/tls' : 'Opaque')
      message: the operator cannot create Secrets of this type
    # Other tools load or copy Secrets based on labels and annotations. A denylist could never be complete, so these rules use an allowlist.
    - expression: >-
        request.operation == 'DELETE' || request.resource.resource != 'secrets' || variables.isRelabelling || object.metadata.?labels.orValue({}).all(key,
        key in ["fleetreload.dev/copy","fleetreload.dev/policy"] || key.matches('(?i)(^|/)(no-?)?backups?$|(exclu|skip|ignore|disable|not-).*backup|(backup|velero|kasten|k10|trilio|stash[.]|k8up|cloudcasa|stork).*(exclu|skip|ignore|disable)')
        || (key == 'app.kubernetes.io/managed-by' && object.metadata.labels[key] == 'fleet-reload')
        || (variables.isKey && oldObject != null && oldObject.metadata.?labels[?key] == object.metadata.?labels[?key]))
      message: the operator can only give a Secret its own labels and those listed in the copyLabels Helm value, apart from backup labels
    - expression: >-
        request.operation == 'DELETE' || request.resource.resource != 'secrets' || variables.isRelabelling || object.metadata.?annotations.orValue({}).all(key,
        key.startsWith('fleetreload.dev/') || key.matches('(?i)(^|/)(no-?)?backups?$|(exclu|skip|ignore|disable|not-).*backup|(backup|velero|kasten|k10|trilio|stash[.]|k8up|cloudcasa|stork).*(exclu|skip|ignore|disable)')
        || (variables.isKey && oldObject != null && oldObject.metadata.?annotations[?key] == object.metadata.?annotations[?key]))
      message: the operator can only give a Secret its own annotations and those listed in the copyLabels Helm value
---
# Source: fleet-reload/templates/account.yaml
# In a namespace that has not opted in, the operator can only remove what it added earlier. It cannot label a Namespace, and it cannot mark a pod here:
# the webhook is not called, and it may not change a pod without a mark.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-account-opt-in
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  # A rule that cannot be evaluated rejects the write. This condition skips the rules for all other users, even while an API server is starting.
  failurePolicy: Fail
  matchConditions:
    - name: the-operator
      expression: request.userInfo.username == 'system:serviceaccount:fleet-reload-system:fleet-reload'
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [configmaps, secrets] }
      - { apiGroups: [""], apiVersions: [v1], operations: [UPDATE, DELETE], resources: [pods] }
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods/eviction] }
      - { apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [replicasets] }
      - { apiGroups: [batch], apiVersions: [v1], operations: [CREATE], resources: [jobs] }
  variables:
    - name: hasOptedIn
      expression: >-
        namespaceObject.metadata.?labels[?'fleetreload.dev/protect'].orValue('') in ['true', 'manual'] && !(request.namespace in ["kube-node-lease"])
    - name: kind
      expression: request.kind.kind
    - name: before
      expression: dyn(oldObject)
  validations:
    - expression: >-
        variables.hasOptedIn || variables.kind != 'Secret'
        || (request.namespace == 'fleet-reload-system' && request.name in ['fleet-reload-ca', 'fleet-reload-digest-key', 'fleet-reload-webhook-keys', 'fleet-reload-metrics-token'])
      message: the namespace has not opted in with the fleetreload.dev/protect label, so the operator cannot write Secrets in it
    # Any remaining sidecars still need CA updates.
    - expression: variables.hasOptedIn || variables.kind != 'ConfigMap' || (request.operation == 'UPDATE' && request.name == 'fleetreload-ca')
      message: the namespace has not opted in with the fleetreload.dev/protect label, so the operator cannot write ConfigMaps in it
    # The system-pods rule covers the operator's own namespace.
    - expression: >-
        variables.hasOptedIn || variables.kind != 'Pod' || request.namespace == 'fleet-reload-system'
        || oldObject.metadata.?annotations[?'fleetreload.dev/slot'].hasValue()
        || oldObject.metadata.?annotations[?'fleetreload.dev/refused-generation'].hasValue()
        || oldObject.metadata.?labels[?'pod-template-hash'].orValue('').startsWith('detached-')
        || (variables.before.spec.containers + variables.before.spec.?initContainers.orValue([])).exists(container,
        container.name == 'fleet-reload' || container.name.startsWith('fleet-reload-for-'))
      message: the namespace has not opted in with the fleetreload.dev/protect label, so the operator can only replace pods that are pinned, are detached or have its sidecar
    # This rule cannot see the pod behind an eviction, so the operator checks disruption budgets with a dry run and then deletes the pod.
    - expression: variables.hasOptedIn || variables.kind != 'Eviction' || request.dryRun
      message: the namespace has not opted in with the fleetreload.dev/protect label, so the operator cannot evict pods in it
    - expression: >-
        variables.hasOptedIn || variables.kind != 'ReplicaSet' || (!object.metadata.?labels[?'fleetreload.dev/bound'].hasValue()
        && dyn(object).spec.replicas == variables.before.spec.replicas && object.metadata.?annotations == oldObject.metadata.?annotations)
      message: the namespace has not opted in with the fleetreload.dev/protect label, so the operator can only remove the bound from a ReplicaSet
    - expression: variables.hasOptedIn || variables.kind != 'Job'
      message: "the namespace has not opted in, so the operator cannot run Jobs in it: label it with fleetreload.dev/protect=manual"
---
# Source: fleet-reload/templates/account.yaml
# Pods: the operator can detach a serving pod and set its own annotations. In its own namespace, it can label the leader.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-account-pods
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  # A rule that cannot be evaluated rejects the write. This condition skips the rules for all other users, even while an API server is starting.
  failurePolicy: Fail
  matchConditions:
    - name: the-operator
      expression: request.userInfo.username == 'system:serviceaccount:fleet-reload-system:fleet-reload'
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [pods]
  variables:
    - name: labels
      expression: object.metadata.?labels.orValue({})
    - name: labelsBefore
      expression: oldObject.metadata.?labels.orValue({})
    - name: annotations
      expression: object.metadata.?annotations.orValue({})
    - name: annotationsBefore
      expression: oldObject.metadata.?annotations.orValue({})
    - name: owners
      expression: object.metadata.?ownerReferences.orValue([])
    - name: ownersBefore
      expression: oldObject.metadata.?ownerReferences.orValue([])
    # The ReplicaSet selects pods by this label. Adding the `detached-` prefix detaches the pod, and the ReplicaSet creates a replacement.
    - name: hash
      expression: variables.labels[?'pod-template-hash'].orValue('')
    - name: hashBefore
      expression: variables.labelsBefore[?'pod-template-hash'].orValue('')
  validations:
    - expression: >-
        variables.hash == variables.hashBefore
        || (variables.hashBefore != '' && variables.hash == 'detached-' + variables.hashBefore)
        || (variables.hash != '' && variables.hashBefore == 'detached-' + variables.hash)
      message: the operator can only add or remove the detached- prefix of the pod-template-hash label
    - expression: >-
        [variables.labels, variables.labelsBefore].all(some, some.all(key, key == 'pod-template-hash'
        || (key == 'fleetreload.dev/leader' && request.namespace == 'fleet-reload-system')
        || variables.labels[?key] == variables.labelsBefore[?key]))
      message: the operator cannot change pod labels other than pod-template-hash
    - expression: >-
        [variables.annotations, variables.annotationsBefore].all(some, some.all(key, key in ['cluster-autoscaler.kubernetes.io/safe-to-evict', 'fleetreload.dev/refused-generation', 'fleetreload.dev/woken-at']
        || variables.annotations[?key] == variables.annotationsBefore[?key]))
      message: the operator cannot change pod annotations other than cluster-autoscaler.kubernetes.io/safe-to-evict, fleetreload.dev/refused-generation and fleetreload.dev/woken-at
    # The next rule trusts this field. A pod that was restored from a backup lacks it.
    - expression: "!has(oldObject.metadata.generateName) || object.metadata.?generateName == oldObject.metadata.?generateName"
      message: the operator cannot change a pod's generateName
    - expression: >-
        variables.owners.all(owner, owner in variables.ownersBefore || (owner.apiVersion == 'apps/v1' && owner.kind == 'Deployment'
        && owner.?controller.orValue(false) && !owner.?blockOwnerDeletion.orValue(false)
        && object.metadata.?generateName.orValue('') == owner.name + '-' + variables.hash.replace('detached-', '') + '-'))
      message: the operator can only add a pod's own Deployment as its owner
    - expression: variables.owners == variables.ownersBefore || variables.hash.startsWith('detached-') || variables.hashBefore.startsWith('detached-')
      message: the operator can only change the owners of a detached pod
    - expression: >-
        variables.ownersBefore.all(owner, owner in variables.owners || !owner.?controller.orValue(false)
        || (owner.apiVersion == 'apps/v1' && owner.kind in ['ReplicaSet', 'Deployment']))
      message: the operator can only remove a pod's controller reference if it is a ReplicaSet or Deployment
    - expression: object.metadata.?finalizers == oldObject.metadata.?finalizers
      message: the operator cannot change a pod's finalizers
    # The API server already rejects changes to all other pod spec fields.
    - expression: >-
        object.spec.containers == oldObject.spec.containers && object.spec.?initContainers == oldObject.spec.?initContainers
        && object.spec.?tolerations == oldObject.spec.?tolerations && object.spec.?nodeSelector == oldObject.spec.?nodeSelector
        && object.spec.?affinity == oldObject.spec.?affinity && object.spec.?schedulingGates == oldObject.spec.?schedulingGates
        && object.spec.?terminationGracePeriodSeconds == oldObject.spec.?terminationGracePeriodSeconds
        && object.spec.?activeDeadlineSeconds == oldObject.spec.?activeDeadlineSeconds
      message: the operator cannot change a pod's spec
---
# Source: fleet-reload/templates/account.yaml
# Pods: the webhook can only delete one that the operator has detached.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-account-detached-pods
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  failurePolicy: Fail
  matchConditions:
    - name: the-webhook
      expression: request.userInfo.username == 'system:serviceaccount:fleet-reload-system:fleet-reload-webhook'
  matchConstraints:
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods] }
  validations:
    - expression: oldObject.metadata.?labels[?'pod-template-hash'].orValue('').startsWith('detached-')
      message: the webhook can only delete a detached pod
---
# Source: fleet-reload/templates/account.yaml
# ReplicaSets of Deployments: the operator sets its label, the size, and the two annotations that go with the size. The webhook only removes the label.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-account-replicasets
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  failurePolicy: Fail
  matchConditions:
    - name: the-operator-or-the-webhook
      expression: >-
        request.userInfo.username in
        ['system:serviceaccount:fleet-reload-system:fleet-reload', 'system:serviceaccount:fleet-reload-system:fleet-reload-webhook']
  matchConstraints:
    resourceRules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [replicasets] }
  variables:
    - name: labels
      expression: "[object, oldObject].map(it, it.metadata.?labels.orValue({}))"
    - name: annotations
      expression: "[object, oldObject].map(it, it.metadata.?annotations.orValue({}))"
  validations:
    - expression: >-
        variables.labels.all(some, some.all(key, key == 'fleetreload.dev/bound' || variables.labels[0][?key] == variables.labels[1][?key]))
        && variables.annotations.all(some, some.all(key, key in ['deployment.kubernetes.io/desired-replicas', 'deployment.kubernetes.io/max-replicas']
        || variables.annotations[0][?key] == variables.annotations[1][?key]))
        && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences && object.metadata.?finalizers == oldObject.metadata.?finalizers
        && object.spec.template == oldObject.spec.template && object.spec.?minReadySeconds == oldObject.spec.?minReadySeconds
      message: the operator can only change a ReplicaSet's replica count, its fleetreload.dev/bound label, and its desired-replicas and max-replicas annotations
    - expression: >-
        (!('fleetreload.dev/bound' in variables.labels[0]) && variables.annotations[0] == variables.annotations[1] && object.spec.replicas == oldObject.spec.replicas)
        || (request.userInfo.username != 'system:serviceaccount:fleet-reload-system:fleet-reload-webhook' && !(request.namespace in ['kube-system', 'fleet-reload-system'])
        && object.metadata.?ownerReferences.orValue([]).exists(owner, owner.kind == 'Deployment'))
      message: only the operator can scale or bound a ReplicaSet, which must belong to a Deployment outside kube-system and the operator's namespace
---
# Source: fleet-reload/templates/account.yaml
# The webhook is never called for pods in these two namespaces, so the operator has no reason to replace one.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-account-system-pods
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  # A rule that cannot be evaluated rejects the write. This condition skips the rules for all other users, even while an API server is starting.
  failurePolicy: Fail
  matchConditions:
    - name: the-operator
      expression: request.userInfo.username == 'system:serviceaccount:fleet-reload-system:fleet-reload'
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - { key: kubernetes.io/metadata.name, operator: In, values: [kube-system, "fleet-reload-system"] }
    resourceRules:
      - { apiGroups: [""], apiVersions: [v1], operations: [UPDATE, DELETE], resources: [pods] }
      - { apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods/eviction] }
  validations:
    - expression: >-
        request.operation == 'UPDATE'
        && !object.metadata.?labels[?'pod-template-hash'].orValue('').startsWith('detached-')
      message: the operator cannot replace pods in kube-system or in its own namespace
---
# Source: fleet-reload/templates/account.yaml
# Reloads and ReloadRequests: the operator can only delete those that are finished.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-account-reloads
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  # A rule that cannot be evaluated rejects the write. This condition skips the rules for all other users, even while an API server is starting.
  failurePolicy: Fail
  matchConditions:
    - name: the-operator
      expression: request.userInfo.username == 'system:serviceaccount:fleet-reload-system:fleet-reload'
  matchConstraints:
    resourceRules:
      - apiGroups: [fleetreload.dev]
        apiVersions: ["*"]
        operations: [DELETE]
        resources: [reloads, reloadrequests]
  validations:
    - expression: request.kind.kind != 'Reload' || dyn(oldObject).?status.?outcome.hasValue()
      message: the operator can only delete Reloads that have finished
    - expression: request.kind.kind != 'ReloadRequest' || oldObject.?status.?conditions.hasValue()
      message: the operator can only delete ReloadRequests that have been answered
---
# Source: fleet-reload/templates/account.yaml
# Policies: the operator writes only those that it generates for a protected namespace. These cannot run Jobs, mount credentials or send requests outside a pod.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-account-policies
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  # A rule that cannot be evaluated rejects the write. This condition skips the rules for all other users, even while an API server is starting.
  failurePolicy: Fail
  matchConditions:
    - name: the-operator
      expression: request.userInfo.username == 'system:serviceaccount:fleet-reload-system:fleet-reload'
  matchConstraints:
    resourceRules:
      - apiGroups: [fleetreload.dev]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [reloadpolicies]
  variables:
    - name: policy
      expression: "oldObject == null ? object : oldObject"
    - name: gates
      expression: "has(object.spec.gates) ? dyn(object.spec.gates) : dyn({})"
    - name: oldGates
      expression: "oldObject != null && has(oldObject.spec.gates) ? dyn(oldObject.spec.gates) : dyn({})"
  validations:
    - expression: variables.policy.metadata.?labels[?'fleetreload.dev/generated'].orValue('') == variables.policy.metadata.name
      message: the operator can only write policies that have the fleetreload.dev/generated label
    - expression: >-
        request.operation != 'CREATE' || (namespaceObject.metadata.?labels[?'fleetreload.dev/protect'].orValue('') == 'true'
        && has(object.spec.targets.workload) && !has(object.spec.preflight))
      message: the operator can only generate policies in protected namespaces; they must target a workload and cannot set preflight
    - expression: >-
        request.operation != 'UPDATE' || [dyn(object.spec), dyn(oldObject.spec)].all(spec, spec.all(key,
        key in ['className', 'mode', 'sources', 'handle', 'gates']
        || (key in dyn(object.spec) && key in dyn(oldObject.spec) && dyn(object.spec)[key] == dyn(oldObject.spec)[key])))
      message: the operator can only change the className, mode and deliveries of a generated policy
    - expression: >-
        request.operation == 'DELETE' || [variables.gates, variables.oldGates].all(gates, gates.all(key, key == 'refusal'
        || (key in variables.gates && key in variables.oldGates && variables.gates[key] == variables.oldGates[key])))
      message: the operator cannot change gates other than refusal
    - expression: >-
        request.operation == 'DELETE' || !has(object.spec.handle)
        || (oldObject != null && has(oldObject.spec.handle) && object.spec.handle == oldObject.spec.handle)
        || (!has(object.spec.handle.model) && !has(object.spec.handle.exec) && !object.spec.handle.?verify.?http.hasValue()
        && (!has(object.spec.handle.http) || dyn(object.spec.handle.http).all(key, key in ['port', 'path', 'method', 'scheme'])))
      message: the operator cannot set a handle that uses credentials, a request body, a command or a model
---
# Source: fleet-reload/templates/account.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-account-lease
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  # A rule that cannot be evaluated rejects the write. This condition skips the rules for all other users, even while an API server is starting.
  failurePolicy: Fail
  matchConditions:
    - name: the-operator
      expression: request.userInfo.username == 'system:serviceaccount:fleet-reload-system:fleet-reload'
  matchConstraints:
    resourceRules:
      - apiGroups: [coordination.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE]
        resources: [leases]
  validations:
    - expression: request.name == 'fleet-reload' || (request.dryRun && request.name == 'webhook-probe')
      message: the operator can only create the Lease fleet-reload
---
# Source: fleet-reload/templates/account.yaml
# Write access to the rest of the configuration would let an attacker intercept and modify every object in the cluster.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-account-webhook
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  # A rule that cannot be evaluated rejects the write. This condition skips the rules for all other users, even while an API server is starting.
  failurePolicy: Fail
  matchConditions:
    - name: the-operator
      expression: request.userInfo.username == 'system:serviceaccount:fleet-reload-system:fleet-reload'
  matchConstraints:
    resourceRules:
      - apiGroups: [admissionregistration.k8s.io]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [mutatingwebhookconfigurations]
  validations:
    - expression: >-
        object.webhooks.size() == oldObject.webhooks.size() && object.webhooks.all(its, oldObject.webhooks.exists(was, its.name == was.name
        && its.clientConfig.?url == was.clientConfig.?url
        && (!has(was.clientConfig.service) || dyn(was.clientConfig.service).all(key, dyn(its.clientConfig.service)[?key] == dyn(was.clientConfig.service)[?key]))
        && its.?rules == was.?rules && its.?namespaceSelector == was.?namespaceSelector && its.?objectSelector == was.?objectSelector
        && its.?matchConditions == was.?matchConditions && its.?matchPolicy == was.?matchPolicy && its.?failurePolicy == was.?failurePolicy
        && its.?reinvocationPolicy == was.?reinvocationPolicy && its.?timeoutSeconds == was.?timeoutSeconds && its.sideEffects == was.sideEffects))
      message: the operator can only change the CA bundle of the webhook configuration, and add missing paths
    # The garbage collector deletes an object whose owner does not exist.
    - expression: >-
        object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences && object.metadata.?finalizers == oldObject.metadata.?finalizers
        && object.metadata.?labels == oldObject.metadata.?labels && object.metadata.?annotations == oldObject.metadata.?annotations
      message: the operator cannot change the metadata of the webhook configuration
---
# Source: fleet-reload/templates/class.yaml
# The fleetreload.dev/binding-class label on a Namespace makes that class mandatory. The operator pauses existing policies that differ from it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-binding-class
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  failurePolicy: Fail
  matchConditions:
    - name: not-the-operator
      expression: request.userInfo.username != 'system:serviceaccount:fleet-reload-system:fleet-reload'
    - { name: is-installed, expression: "authorizer.serviceAccount('fleet-reload-system', 'fleet-reload-webhook').group('').resource('secrets').namespace('fleet-reload-system').name('fleet-reload-webhook-keys').check('watch').allowed()" }
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - { key: fleetreload.dev/binding-class, operator: Exists }
        - { key: fleetreload.dev/binding-class, operator: NotIn, values: [""] }
    resourceRules:
      - { apiGroups: [fleetreload.dev], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [reloadpolicies] }
      - { apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments, statefulsets, daemonsets] }
      - { apiGroups: [argoproj.io], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [rollouts] }
  variables:
    - name: className
      expression: namespaceObject.metadata.labels['fleetreload.dev/binding-class']
    - name: isPolicy
      expression: request.resource.resource == 'reloadpolicies'
    - name: spec
      expression: dyn(object.spec)
    - name: oldSpec
      expression: "oldObject == null ? dyn({}) : dyn(oldObject.spec)"
    - name: overrides
      expression: >-
        variables.spec.filter(key, !(key in ['className', 'targets', 'sources', 'handle', 'paused', 'change'])
        && !(key == 'mode' && variables.spec[key] in ['Pin', 'Leave'])
        && !(key in ['gates', 'preflight'] && variables.spec[key].all(entry, entry == 'refusal'))
        && !(key in variables.oldSpec && variables.spec[key] == variables.oldSpec[key]))
    - name: optsOut
      expression: >-
        [dyn(object), dyn(oldObject)].map(it, it != null && (variables.isPolicy ? it.spec.?mode.orValue('') == 'Leave'
        : it.metadata.?annotations[?'fleetreload.dev/protect'].orValue('') == 'false'
        || it.spec.?template.?metadata.?labels[?'fleetreload.dev/inject'].orValue('') == 'false'))
  validations:
    - expression: "!variables.isPolicy || variables.spec == variables.oldSpec || variables.spec.?className.orValue('') == variables.className"
      messageExpression: "'ReloadClass ' + variables.className + ' is binding in this namespace: reference it in spec.className'"
    - expression: "!variables.isPolicy || variables.overrides.size() == 0"
      messageExpression: "'ReloadClass ' + variables.className + ' is binding in this namespace: remove spec.' + string(variables.overrides[0])"
    - expression: >-
        !variables.optsOut[0] || variables.optsOut[1]
        || authorizer.group('').resource('namespaces').name(request.namespace).check('patch').allowed()
      reason: Forbidden
      messageExpression: "'ReloadClass ' + variables.className + ' is binding in this namespace: only users who can update the Namespace can exclude a workload'"
---
# Source: fleet-reload/templates/default-class.yaml
# RBAC cannot limit a create to one name.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-account-class
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  # A rule that cannot be evaluated rejects the write. This condition skips the rules for all other users, even while an API server is starting.
  failurePolicy: Fail
  matchConditions:
    - name: the-operator
      expression: request.userInfo.username == 'system:serviceaccount:fleet-reload-system:fleet-reload'
  matchConstraints:
    resourceRules:
      - { apiGroups: [fleetreload.dev], apiVersions: ["*"], operations: [CREATE], resources: [reloadclasses] }
  validations:
    - expression: request.name == 'default'
      message: the operator can only create the ReloadClass default
---
# Source: fleet-reload/templates/injection.yaml
# A refused template stays refused while the webhook is unavailable. Scaling the ReplicaSet to all replicas is allowed, because the Deployment may have no other pod.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-refused
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  failurePolicy: Ignore
  matchConstraints:
    namespaceSelector:
      matchExpressions: [{ key: fleetreload.dev/off, operator: NotIn, values: ["true", cluster] }]
    objectSelector:
      matchExpressions: [{ key: fleetreload.dev/bound, operator: Exists }]
    resourceRules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [replicasets] }
  matchConditions:
    - { name: is-installed, expression: "authorizer.serviceAccount('fleet-reload-system', 'fleet-reload-webhook').group('').resource('secrets').namespace('fleet-reload-system').name('fleet-reload-webhook-keys').check('watch').allowed()" }
  variables:
    - name: bound
      expression: object.metadata.?labels[?'fleetreload.dev/bound'].orValue('').split('.')
  validations:
    - expression: >-
        variables.bound[0] != 'refused' || object.spec.replicas <= int(variables.bound[1]) || object.spec.replicas <= oldObject.spec.replicas
        || object.spec.replicas >= int(object.metadata.annotations['deployment.kubernetes.io/desired-replicas'])
      message: this pod template failed its rollout. Undo the release, release a fix, or remove the label fleetreload.dev/bound from this ReplicaSet
---
# Source: fleet-reload/templates/injection.yaml
# Only warns. Helm and kubectl print the warning before the release begins to wait.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-fleet-deadline
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  failurePolicy: Ignore
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - { key: fleetreload.dev/fleet, operator: Exists }
        - { key: fleetreload.dev/protect, operator: In, values: ["true", manual] }
        - { key: fleetreload.dev/off, operator: NotIn, values: ["true", cluster] }
    resourceRules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments] }
  matchConditions:
    - name: new-template
      expression: oldObject == null || object.spec.template != oldObject.spec.template
    - name: not-opted-out
      expression: >-
        object.metadata.?annotations[?'fleetreload.dev/protect'].orValue('') != 'false'
        && object.spec.template.metadata.?labels[?'fleetreload.dev/inject'].orValue('') != 'false'
    - name: reads-config
      expression: >-
        object.spec.template.spec.?volumes.orValue([]).exists(it, has(it.configMap) || has(it.secret) || has(it.projected))
        || object.spec.template.spec.containers.exists(it, has(it.envFrom)
        || it.?env.orValue([]).exists(env, env.?valueFrom.?configMapKeyRef.hasValue() || env.?valueFrom.?secretKeyRef.hasValue()))
    - { name: is-installed, expression: "authorizer.serviceAccount('fleet-reload-system', 'fleet-reload-webhook').group('').resource('secrets').namespace('fleet-reload-system').name('fleet-reload-webhook-keys').check('watch').allowed()" }
  validations:
    - expression: object.spec.progressDeadlineSeconds >= 86400
      messageExpression: >-
        'Deployment ' + object.metadata.name + " looks failed to Helm, Flux and Argo CD if the fleet's queue holds a release for "
        + string(object.spec.progressDeadlineSeconds) + 's: set its progressDeadlineSeconds to 86400. In a pipeline, use kubectl reload wait in place of helm --wait'
---
# Source: fleet-reload/templates/injection.yaml
# Only warns. Helm 3 waits until the new ReplicaSet has replicas - maxUnavailable Ready pods. If that is one pod, the canary is enough.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-helm-wait
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  failurePolicy: Ignore
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - { key: fleetreload.dev/protect, operator: In, values: ["true", manual] }
        - { key: fleetreload.dev/off, operator: NotIn, values: ["true", cluster] }
    resourceRules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [deployments] }
  matchConditions:
    - name: new-template
      expression: object.spec.template != oldObject.spec.template
    # Helm 4 applies on the server's side, so its operation is Apply.
    - name: by-helm-3
      expression: dyn(object.metadata).?managedFields.orValue([]).exists(it, it.manager.startsWith('helm') && it.operation == 'Update')
    - name: not-opted-out
      expression: >-
        object.metadata.?annotations[?'fleetreload.dev/protect'].orValue('') != 'false'
        && object.spec.template.metadata.?labels[?'fleetreload.dev/inject'].orValue('') != 'false'
    - name: reads-config
      expression: >-
        object.spec.template.spec.?volumes.orValue([]).exists(it, has(it.configMap) || has(it.secret) || has(it.projected))
        || object.spec.template.spec.containers.exists(it, has(it.envFrom)
        || it.?env.orValue([]).exists(env, env.?valueFrom.?configMapKeyRef.hasValue() || env.?valueFrom.?secretKeyRef.hasValue()))
    - { name: is-installed, expression: "authorizer.serviceAccount('fleet-reload-system', 'fleet-reload-webhook').group('').resource('secrets').namespace('fleet-reload-system').name('fleet-reload-webhook-keys').check('watch').allowed()" }
  variables:
    - name: limit
      expression: dyn(object.spec.strategy).?rollingUpdate.?maxUnavailable.orValue(dyn(0))
    - name: unavailable
      expression: >-
        type(variables.limit) == string ? object.spec.replicas * int(string(variables.limit).replace('%', '')) / 100 : int(variables.limit)
    # If both limits come to 0 pods, Kubernetes lets one pod be unavailable.
    - name: hasSurge
      expression: "!(string(dyn(object.spec.strategy).?rollingUpdate.?maxSurge.orValue(dyn(1))) in ['0', '0%'])"
  validations:
    - expression: >-
        object.spec.replicas == 0
        || object.spec.replicas - (variables.unavailable == 0 && !variables.hasSurge ? 1 : variables.unavailable) > 1
      messageExpression: >-
        "Helm 3's --wait can succeed before the canary of Deployment " + object.metadata.name
        + ' is judged, because it waits for at most one new pod. In a pipeline, use kubectl reload wait'
---
# Source: fleet-reload/templates/kept.yaml
# Protects the operator's revisions, stable copies and CA. Anyone who could modify them could bypass waves, gates and approvals.
# The bindings select these objects, so other writes only incur a label and name check.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-kept
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [configmaps, secrets]
  matchConditions:
    # Anyone who can write policy status already controls what pods run, and is therefore exempt. This covers the operator of any release,
    # cluster admins (including backup restores) and, for deletions, the controllers that clean up a namespace.
    - name: may-not-write-status
      expression: >-
        !authorizer.group('fleetreload.dev').resource('reloadpolicies').subresource('status').namespace(request.namespace).check('patch').allowed()
        && !(request.operation == 'DELETE'
        && authorizer.group('fleetreload.dev').resource('reloadpolicies').subresource('status').namespace(request.namespace).check('delete').allowed())
  validations:
    - expression: "false"
      reason: Forbidden
      message: >-
        this object is managed by Fleet Reload; edit its source instead. Changing it directly requires permission to patch reloadpolicies/status
---
# Source: fleet-reload/templates/kept.yaml
# Pinned pods refer to this name if an optional source is missing. An object of that name would reach pods without any gate.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-absent
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [configmaps, secrets]
  matchConditions:
    - name: is-named-so
      expression: object.metadata.name.endsWith('-0000000000000000')
  validations:
    - expression: "false"
      reason: Forbidden
      message: >-
        this name is reserved by Fleet Reload as a placeholder for a missing source; choose a different name
---
# Source: fleet-reload/templates/log-keys.yaml
# The log of a failed pod is encrypted in its Reload. `kubectl reload get` requests the key with a dry-run update.
# This policy denies the update. Its message contains the key if the user is allowed to read the log of that pod.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-log-keys
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [fleetreload.dev], apiVersions: ["*"], operations: [UPDATE], resources: [logkeys] }
  variables:
    - name: mayReadLog
      expression: authorizer.group('').resource('pods').subresource('log').namespace(request.namespace).name(oldObject.spec.pod).check('get').allowed()
  validations:
    # The garbage collector must be able to remove finalizers.
    - expression: request.dryRun || authorizer.requestResource.check('delete').allowed()
      reason: Forbidden
      message: a LogKey cannot be changed
    - expression: "!request.dryRun || variables.mayReadLog"
      reason: Forbidden
      message: you need permission to get pods/log
    - expression: "!(request.dryRun && variables.mayReadLog)"
      reason: Forbidden
      messageExpression: "'the key is ' + oldObject.spec.key"
---
# Source: fleet-reload/templates/protected.yaml
# RBAC cannot limit where a role is bound, or to whom. Without this policy, the operator's token could read every Secret.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-account-bindings
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  # A rule that cannot be evaluated rejects the write. This condition skips the rules for all other users, even while an API server is starting.
  failurePolicy: Fail
  matchConditions:
    - name: the-operator
      expression: request.userInfo.username == 'system:serviceaccount:fleet-reload-system:fleet-reload'
  matchConstraints:
    resourceRules:
      - { apiGroups: [rbac.authorization.k8s.io], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [rolebindings] }
  variables:
    - name: accountByRole
      expression: '{"fleet-reload-protected":"fleet-reload"}'
  validations:
    - expression: "!(request.namespace in ['kube-system', 'fleet-reload-system'])"
      reason: Forbidden
      message: kube-system and the operator's namespace cannot opt in; use another namespace
    - expression: '!(request.namespace in ["kube-node-lease"])'
      reason: Forbidden
      message: a namespace in the excludedNamespaces Helm value cannot opt in
    - expression: namespaceObject.metadata.?labels[?'fleetreload.dev/protect'].orValue('') in ['true', 'manual']
      reason: Forbidden
      message: the namespace has not opted in with the fleetreload.dev/protect label
    - expression: >-
        object.roleRef.kind == 'ClusterRole' && object.roleRef.name in variables.accountByRole && object.metadata.name == object.roleRef.name
      message: the operator can only bind fleet-reload-protected, in a RoleBinding of the same name
    - expression: >-
        object.?subjects.orValue([]).all(subject, subject.kind == 'ServiceAccount' && dyn(subject)['namespace'] == 'fleet-reload-system'
        && subject.name == variables.accountByRole[?object.roleRef.name].orValue(''))
      message: the operator can only bind a role to the ServiceAccount that the role is for
    # A RoleBinding with a finalizer would still grant access after its deletion. Other tools copy RoleBindings to other namespaces
    # based on labels and annotations.
    - expression: >-
        !has(object.metadata.finalizers) && object.metadata.?ownerReferences.orValue([]).map(owner, owner.kind + '/' + owner.name) == ['ClusterRole/' + object.roleRef.name]
      message: the operator can only create a RoleBinding that is owned by its ClusterRole and has no finalizers
    - expression: >-
        [object.metadata.?labels.orValue({}), object.metadata.?annotations.orValue({})].all(some, some.all(key,
        key in ["app.kubernetes.io/managed-by"]))
      message: the operator can only give a RoleBinding the labels and annotations listed in the copyLabels Helm value
---
# Source: fleet-reload/templates/verbs.yaml
# Users can only act under their own name: spec.by of a ReloadRequest must match the user who creates it.
# If by is omitted, the field manager is recorded instead.
# Only the operator can create rollout records, because a forged record could reintroduce a quarantined revision under another name.
# When restoring a backup, exclude Reloads and ReloadRequests. Policies work without them.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-verbs
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [fleetreload.dev]
        apiVersions: ["*"]
        # Both kinds have an immutable spec, so updates need no check.
        operations: [CREATE]
        resources: [reloads, reloadrequests]
  matchConditions:
    - name: not-a-record-of-the-operator
      expression: request.kind.kind != 'Reload' || request.userInfo.username != 'system:serviceaccount:fleet-reload-system:fleet-reload'
  variables:
    - name: spec
      expression: dyn(object.spec)
  validations:
    - expression: request.kind.kind != 'Reload'
      message: only the operator can create a Reload. To control a rollout, create a ReloadRequest. When restoring a backup, exclude both kinds
    # RBAC sees only a create, so these actions have their own verbs. Promoting also skips required approvals.
    - expression: >-
        !has(variables.spec.action) || variables.spec.action != 'Approve'
        || authorizer.group('fleetreload.dev').resource('reloads').namespace(request.namespace)
        .name(object.spec.policy + '-' + string(object.spec.rollout)).check('approve').allowed()
      reason: Forbidden
      message: you need the verb approve on reloads, which is granted by the fleet-reload-approver ClusterRole but not by the edit role
    - expression: >-
        !has(variables.spec.action) || variables.spec.action != 'Promote'
        || authorizer.group('fleetreload.dev').resource('reloads').namespace(request.namespace)
        .name(object.spec.policy + '-' + string(object.spec.rollout)).check('promote').allowed()
      reason: Forbidden
      message: you need the verb promote on reloads, which is granted by the fleet-reload-approver ClusterRole but not by the edit role
    - expression: "!has(object.spec.by) || object.spec.by == request.userInfo.username"
      messageExpression: "'spec.by must be your own username (' + request.userInfo.username + ') or be omitted'"
---
# Source: fleet-reload/templates/account.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-account-objects
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-account-objects
  validationActions: [Deny]
---
# Source: fleet-reload/templates/account.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-account-opt-in
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-account-opt-in
  validationActions: [Deny]
---
# Source: fleet-reload/templates/account.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-account-pods
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-account-pods
  validationActions: [Deny]
---
# Source: fleet-reload/templates/account.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-account-detached-pods
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-account-detached-pods
  validationActions: [Deny]
---
# Source: fleet-reload/templates/account.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-account-replicasets
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-account-replicasets
  validationActions: [Deny]
---
# Source: fleet-reload/templates/account.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-account-system-pods
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-account-system-pods
  validationActions: [Deny]
---
# Source: fleet-reload/templates/account.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-account-reloads
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-account-reloads
  validationActions: [Deny]
---
# Source: fleet-reload/templates/account.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-account-policies
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-account-policies
  validationActions: [Deny]
---
# Source: fleet-reload/templates/account.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-account-lease
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-account-lease
  validationActions: [Deny]
---
# Source: fleet-reload/templates/account.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-account-webhook
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-account-webhook
  validationActions: [Deny]
---
# Source: fleet-reload/templates/class.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-binding-class
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-binding-class
  validationActions: [Deny]
---
# Source: fleet-reload/templates/default-class.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-account-class
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-account-class
  validationActions: [Deny]
---
# Source: fleet-reload/templates/injection.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-refused
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-refused
  validationActions: [Deny]
---
# Source: fleet-reload/templates/injection.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-fleet-deadline
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-fleet-deadline
  validationActions: [Warn]
---
# Source: fleet-reload/templates/injection.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-helm-wait
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-helm-wait
  validationActions: [Warn]
---
# Source: fleet-reload/templates/kept.yaml
# Matches the label before or after the write, so that nobody can remove it or add it to another object.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-kept
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-kept
  validationActions: [Deny]
  matchResources:
    objectSelector:
      matchExpressions:
        - { key: fleetreload.dev/copy, operator: Exists }
---
# Source: fleet-reload/templates/kept.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-kept-ca
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-kept
  validationActions: [Deny]
  matchResources:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [configmaps]
        resourceNames: [fleetreload-ca]
---
# Source: fleet-reload/templates/kept.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-absent
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-absent
  validationActions: [Deny]
---
# Source: fleet-reload/templates/log-keys.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-log-keys
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-log-keys
  validationActions: [Deny]
---
# Source: fleet-reload/templates/protected.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-account-bindings
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-account-bindings
  validationActions: [Deny]
---
# Source: fleet-reload/templates/verbs.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-verbs
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
spec:
  policyName: fleet-reload-verbs
  validationActions: [Deny]
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadClass
metadata:
  name: default
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
  annotations:
    argocd.argoproj.io/sync-options: Delete=false
spec: {"releaseBudget":"4m30s"}
