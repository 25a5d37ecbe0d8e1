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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
spec:
  policyName: fleet-reload-verbs
  validationActions: [Deny]
---
# Source: fleet-reload/templates/tests/rollout.yaml
apiVersion: v1
kind: Namespace
metadata:
  name: fleet-reload-test
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
    fleetreload.dev/protect: manual
    pod-security.kubernetes.io/enforce: restricted
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "-3"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
---
# Source: fleet-reload/templates/default-class.yaml
# This Job writes a changed value into the existing class. Helm could only delete the class and create it again, and policies would lack it meanwhile.
# A rollback renders nothing, so it always runs the Job. Argo CD runs it after each sync.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: fleet-reload-class
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: post-rollback
    argocd.argoproj.io/hook: PostSync
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
---
# Source: fleet-reload/templates/tests/rollout.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: fleet-reload-test
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "-2"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
---
# Source: fleet-reload/templates/uninstalled.yaml
# This Job marks the policies, removes the bounds of ReplicaSets, and reattaches detached pods. Helm prints its warnings.
# It runs after everything else has been deleted, so the release is removed even if the Job cannot start.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: fleet-reload-gone
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: Post-Delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
---
# Source: fleet-reload/templates/tests/rollout.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: fleet-reload-test
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "-2"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  rollout.mjs: |
    // `helm test`: an edit of a ConfigMap reaches two pods in two waves. NAMESPACE has the policy, the
    // ConfigMap and a Deployment without pods.
    import { globSync, readFileSync } from 'node:fs';
    import { setTimeout as sleep } from 'node:timers/promises';
    
    const { NAMESPACE } = process.env;
    const token = readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/token', 'utf8');
    const OURS = `/apis/fleetreload.dev/v1alpha1/namespaces/${NAMESPACE}`;
    const CORE = `/api/v1/namespaces/${NAMESPACE}`;
    const policy = () => ask('GET', `${OURS}/reloadpolicies/app`);
    
    await copyPullSecrets();
    // A pod that starts before the namespace has the CA would wait for its kubelet's next look.
    await until(`the operator has put its CA into ${NAMESPACE}`, () =>
      ask('GET', `${CORE}/configmaps/fleetreload-ca`),
    );
    await until('the operator reports no blocked webhook', async () => {
      const { status } = await policy();
      return status?.conditions?.every((condition) => !isBlocked(condition));
    });
    await ask('PATCH', `/apis/apps/v1/namespaces/${NAMESPACE}/deployments/app/scale`, {
      spec: { replicas: 2 },
    });
    await until('two pods have the sidecar, and are connected to the operator', async () => {
      const { status } = await policy();
      return (
        status?.phase === 'Healthy' &&
        status.pods?.connected === 2 &&
        (await versions()).every((version) => version === 'v1')
      );
    });
    
    await ask('PATCH', `${CORE}/configmaps/app`, { data: { version: 'v2' } });
    await until('the edit is rolled out', async () => (await reload())?.status?.outcome);
    const { metadata, status } = await reload();
    if (status.outcome !== 'Succeeded')
      fail(`${metadata.name} ended ${status.outcome}: ${status.message}`);
    const running = await versions();
    if (running.length !== 2 || running.some((version) => version !== 'v2'))
      fail(`the apps run ${running.join(', ')}, not v2`);
    console.log(
      `${metadata.name} ${status.outcome}: both apps run v2, after ${status.waves.length} waves`,
    );
    
    /**
     * A pod can use only the pull Secrets of its own namespace. The key of a pull Secret determines its
     * type.
     */
    async function copyPullSecrets() {
      for (const file of globSync('/pull-secrets/*/.docker{configjson,cfg}')) {
        const [name, key] = file.split('/').slice(-2);
        const data = { [key]: readFileSync(file, 'base64') };
        const secret = { metadata: { name }, type: `kubernetes.io/${key.slice(1)}`, data };
        await ask('POST', `${CORE}/secrets`, secret).catch((error) => console.log(error.message));
      }
    }
    
    function isBlocked({ reason }) {
      return reason === 'WebhookBlocked';
    }
    
    async function reload() {
      return (await ask('GET', `${OURS}/reloads`)).items[0];
    }
    
    async function versions() {
      const { items } = await ask('GET', `${CORE}/pods`);
      return Promise.all(
        items.map(async (pod) => (await fetch(`http://${hostOf(pod.status.podIP)}:8080`)).text()),
      );
    }
    
    function hostOf(address = '') {
      return address.includes(':') ? `[${address}]` : address;
    }
    
    /** What is not there yet is undefined. */
    async function ask(method, path, body) {
      const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
      const response = await fetch(`https://kubernetes.default.svc${path}`, {
        method,
        headers: { authorization: `Bearer ${token}`, 'content-type': type },
        body: body && JSON.stringify(body),
      });
      if (response.status === 404) return undefined;
      if (!response.ok)
        throw new Error(`${method} ${path}: ${response.status} ${await response.text()}`);
      return response.json();
    }
    
    /** When it is so. Otherwise we say what the policy says: why it does not go on. */
    async function until(what, isSo) {
      for (let tries = 0; tries < 90; tries += 1) {
        try {
          if (await isSo()) return console.log(what);
        } catch (error) {
          console.log(error.message);
        }
        await sleep(1000);
      }
      const { conditions = [] } = (await policy())?.status ?? {};
      const condition = conditions.find(isBlocked) ?? conditions.find(({ type }) => type === 'Ready');
      fail(`waited in vain until ${what}. The policy says: ${condition?.message ?? 'nothing'}`);
    }
    
    function fail(message) {
      console.error(message);
      process.exit(1);
    }
---
# Source: fleet-reload/templates/tests/rollout.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: program
  namespace: fleet-reload-test
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "-2"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  app.mjs: |
    // An app that reads its config anew when it is told to, and says which one it runs.
    import { readFileSync } from 'node:fs';
    import { createServer } from 'node:http';
    
    const read = () => readFileSync('/config/version', 'utf8');
    let version = read();
    createServer((request, response) => {
      if (request.method === 'POST') version = read();
      response.end(version);
    }).listen(8080);
    process.on('SIGTERM', () => process.exit(0));
---
# Source: fleet-reload/templates/tests/rollout.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: app
  namespace: fleet-reload-test
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "-2"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  version: v1
---
# Source: fleet-reload/templates/default-class.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: fleet-reload-class
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: post-rollback
    argocd.argoproj.io/hook: PostSync
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
rules:
  - { apiGroups: [fleetreload.dev], resources: [reloadclasses], resourceNames: [default], verbs: [get, patch] }
  - { apiGroups: [fleetreload.dev], resources: [reloadclasses], verbs: [create] }
---
# Source: fleet-reload/templates/uninstalled.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: fleet-reload-gone
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: Post-Delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
rules:
  - { apiGroups: [fleetreload.dev], resources: [reloadpolicies], verbs: [list] }
  - { apiGroups: [fleetreload.dev], resources: [reloadpolicies/status], verbs: [patch] }
  - { apiGroups: [apps], resources: [replicasets], verbs: [list, patch] }
  # OpenShift demands the right to delete from a client that changes owner references. The policy below refuses each delete.
  - { apiGroups: [""], resources: [pods], verbs: [list, patch, delete] }
---
# Source: fleet-reload/templates/default-class.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: fleet-reload-class
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: post-rollback
    argocd.argoproj.io/hook: PostSync
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: fleet-reload-class }
subjects:
  - { kind: ServiceAccount, name: fleet-reload-class, namespace: fleet-reload-system }
---
# Source: fleet-reload/templates/uninstalled.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: fleet-reload-gone
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: Post-Delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: fleet-reload-gone }
subjects:
  - { kind: ServiceAccount, name: fleet-reload-gone, namespace: fleet-reload-system }
---
# Source: fleet-reload/templates/tests/rollout.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: rollout
  namespace: fleet-reload-test
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "-2"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
rules:
  - apiGroups: [fleetreload.dev]
    resources: [reloadpolicies, reloads]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, patch]
  - apiGroups: [apps]
    resources: [deployments/scale]
    verbs: [patch]
---
# Source: fleet-reload/templates/tests/rollout.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: rollout
  namespace: fleet-reload-test
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "-2"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: rollout }
subjects:
  - { kind: ServiceAccount, name: fleet-reload-test, namespace: fleet-reload-system }
---
# Source: fleet-reload/templates/tests/rollout.yaml
apiVersion: v1
kind: Pod
metadata:
  name: fleet-reload-test
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "0"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  serviceAccountName: fleet-reload-test
  restartPolicy: Never
  nodeSelector: { kubernetes.io/os: linux }
  containers:
    - name: rollout
      image: localhost/fleet-reload-operator:dev
      imagePullPolicy: IfNotPresent
      command: [/usr/bin/node, /rollout/rollout.mjs]
      env:
        - { name: NAMESPACE, value: fleet-reload-test }
        - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
      resources:
        requests: { cpu: 5m, memory: 64Mi }
        limits: { memory: 192Mi }
      securityContext:
        
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        runAsNonRoot: true
        capabilities: { drop: [ALL] }
        seccompProfile: { type: RuntimeDefault }
      volumeMounts:
        - { name: rollout, mountPath: /rollout }
  volumes:
    - name: rollout
      configMap: { name: fleet-reload-test }
---
# Source: fleet-reload/templates/tests/rollout.yaml
# The test scales this up after the operator has seen the policy, so that the pods get the sidecar.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: app
  namespace: fleet-reload-test
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  replicas: 0
  selector: { matchLabels: { app: app } }
  template:
    metadata:
      labels: { app: app }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      nodeSelector: { kubernetes.io/os: linux }
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: app
          image: localhost/fleet-reload-operator:dev
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/node, /program/app.mjs]
          readinessProbe:
            httpGet: { path: /, port: 8080 }
            periodSeconds: 1
          resources:
            requests: { cpu: 5m, memory: 32Mi }
            limits: { memory: 128Mi }
          securityContext:
            
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            capabilities: { drop: [ALL] }
            seccompProfile: { type: RuntimeDefault }
          volumeMounts:
            - { name: config, mountPath: /config }
            - { name: program, mountPath: /program }
      volumes:
        - name: config
          configMap: { name: app }
        - name: program
          configMap: { name: program }
---
# Source: fleet-reload/templates/default-class.yaml
apiVersion: batch/v1
kind: Job
metadata:
  name: fleet-reload-class
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: post-rollback
    argocd.argoproj.io/hook: PostSync
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "1"
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  template:
    spec:
      serviceAccountName: fleet-reload-class
      restartPolicy: Never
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
      containers:
        - name: update
          image: localhost/fleet-reload-operator:dev
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/node, --input-type=module, --eval, "// Runs as a Helm hook. It writes changes of the value defaultClass.spec into the existing class, and\n// keeps people's edits of the other fields. It creates a missing class, as in Argo CD's first sync.\n// SPEC is that value, as JSON.\nimport { readFileSync } from 'node:fs';\nimport { isDeepStrictEqual } from 'node:util';\n\n/** This annotation has the value that the chart gave last. */\nconst GIVEN = 'fleetreload.dev/chart-spec';\nconst MERGED = { gates: {}, preflight: {} };\n\nconst { KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT, SPEC } = process.env;\nconst server = `https://$${KUBERNETES_SERVICE_HOST.replace(/.*:.*/, '[$$\u0026]')}:$${KUBERNETES_SERVICE_PORT}`;\nconst url = `$${server}/apis/fleetreload.dev/v1alpha1/reloadclasses`;\nconst authorization = `Bearer $${readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/token', 'utf8')}`;\n\nconst wanted = JSON.parse(SPEC) ?? {};\nconst OPTIONS = '?fieldManager=helm-default-class\u0026fieldValidation=Strict';\nconst live = await request('GET', '/default');\nif (live === null)\n  await request('POST', OPTIONS, {\n    apiVersion: 'fleetreload.dev/v1alpha1',\n    kind: 'ReloadClass',\n    metadata: { name: 'default', annotations: { [GIVEN]: SPEC } },\n    spec: wanted,\n  });\nelse {\n  const recorded = live.metadata.annotations?.[GIVEN];\n  const given = recorded === undefined ? findGiven(live) : JSON.parse(recorded);\n  await request('PATCH', `/default$${OPTIONS}`, {\n    metadata: { annotations: { [GIVEN]: SPEC } },\n    // A gate or check that a person has added stays, also if the value no longer has any.\n    spec: diff({ ...MERGED, ...given }, { ...MERGED, ...wanted }),\n  });\n}\n\n/** A merge patch with only the fields that differ. */\nfunction diff(before, after) {\n  const isMap = (value) =\u003e typeof value === 'object' \u0026\u0026 value !== null \u0026\u0026 !Array.isArray(value);\n  const changed = Object.keys({ ...before, ...after }).filter(\n    (key) =\u003e !isDeepStrictEqual(before[key], after[key]),\n  );\n  return Object.fromEntries(\n    changed.map((key) =\u003e {\n      const areMaps = isMap(before[key]) \u0026\u0026 isMap(after[key]);\n      return [key, areMaps ? diff(before[key], after[key]) : (after[key] ?? null)];\n    }),\n  );\n}\n\n/**\n * For a class without the annotation. If Helm made it, each field that nobody else has written is\n * as the chart gave it. Any other field counts as given already, so that it stays.\n */\nfunction findGiven({ metadata: { managedFields = [] }, spec = {} }) {\n  const others = managedFields.filter(({ manager }) =\u003e !manager.startsWith('helm'));\n  const isHelms = (field) =\u003e\n    others.length \u003c managedFields.length \u0026\u0026\n    !others.some(({ fieldsV1 }) =\u003e fieldsV1?.['f:spec']?.[`f:$${field}`]);\n  return Object.fromEntries(\n    Object.keys(spec).map((field) =\u003e [field, isHelms(field) ? spec[field] : wanted[field]]),\n  );\n}\n\n/** Returns null if the class does not exist. */\nasync function request(method, path, sent) {\n  const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';\n  const answer = await fetch(url + path, {\n    method,\n    headers: { authorization, 'content-type': type },\n    ...(sent \u0026\u0026 { body: JSON.stringify(sent) }),\n  });\n  if (answer.status === 404) return null;\n  const body = await answer.json();\n  if (answer.ok) return body;\n  console.log(`The class is unchanged: correct the value defaultClass.spec. $${body.message}`);\n  process.exit(1);\n}\n"]
          env:
            - { name: SPEC, value: "{\"releaseBudget\":\"4m30s\"}" }
            - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
          resources:
            requests: { cpu: 5m, memory: 64Mi }
            limits: { memory: 256Mi }
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
---
# Source: fleet-reload/templates/uninstalled.yaml
apiVersion: batch/v1
kind: Job
metadata:
  name: fleet-reload-gone
  namespace: fleet-reload-system
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: Post-Delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
    helm.sh/hook-weight: "1"
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  template:
    spec:
      serviceAccountName: fleet-reload-gone
      restartPolicy: Never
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
      containers:
        - name: clean-up
          image: localhost/fleet-reload-operator:dev
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/node, --input-type=module, --eval, "// Runs after `helm uninstall`. It marks each policy, and hands unfinished rollouts to Kubernetes.\n// NAMESPACES is empty for the whole cluster.\nimport { readFileSync } from 'node:fs';\nimport { setTimeout as sleep } from 'node:timers/promises';\n\nconst POLICIES = { group: 'apis/fleetreload.dev/v1alpha1', plural: 'reloadpolicies' };\nconst REPLICA_SETS = { group: 'apis/apps/v1', plural: 'replicasets' };\nconst PODS = { group: 'api/v1', plural: 'pods' };\nconst BOUND_LABEL = 'fleetreload.dev/bound';\nconst TEMPLATE_HASH = 'pod-template-hash';\nconst DETACHED_PREFIX = 'detached-';\nconst SAFE_TO_EVICT = 'cluster-autoscaler.kubernetes.io/safe-to-evict';\nconst METADATA_ONLY = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1';\nconst SUCCESSOR_TIMEOUT_MS = 60_000;\nconst MAX_PAGE_ITEMS = 250;\n/** Parsed JSON can take twenty times its bytes, and this Job has 256 MiB. */\nconst MAX_PAGE_BYTES = 2 \u003c\u003c 20;\n\nconst { KUBERNETES_SERVICE_HOST, KUBERNETES_SERVICE_PORT, NAMESPACES } = process.env;\nconst server = `https://$${KUBERNETES_SERVICE_HOST.replace(/.*:.*/, '[$$\u0026]')}:$${KUBERNETES_SERVICE_PORT}`;\nconst authorization = `Bearer $${readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/token', 'utf8')}`;\n\nconst namespaces = await markPolicies();\n// Pods go back first, so that their Deployment counts them when it moves on.\nlet detached = await returnPods(await findDetachedPods());\nawait removeBounds();\nconst deadline = Date.now() + SUCCESSOR_TIMEOUT_MS;\nwhile (detached.length \u003e 0 \u0026\u0026 Date.now() \u003c deadline) {\n  await sleep(3_000);\n  detached = await returnPods(detached);\n}\nfor (const { namespace, name } of detached)\n  console.log(`Delete pod $${namespace}/$${name} when its successor is Ready: no ReplicaSet has it`);\nawait nameStaleWorkloads();\n\n/**\n * No operator writes the status any more, so it would say Healthy for ever. Returns the policies'\n * namespaces.\n */\nasync function markPolicies() {\n  const message =\n    'Fleet Reload is uninstalled: pinned pods, and pods with the sidecar, ignore edits until you restart them (kubectl rollout restart). Revert a refused edit first: new pods get it';\n  const condition = {\n    status: 'False',\n    reason: 'Uninstalled',\n    message,\n    lastTransitionTime: new Date().toISOString(),\n  };\n  const conditions = ['Ready', 'Protected'].map((type) =\u003e ({ type, ...condition }));\n  const status = { phase: 'Degraded', message, pods: null, conditions };\n  const marked = [];\n  for await (const metadata of listEverywhere(POLICIES))\n    if (await patch(POLICIES, metadata, { status }, '/status'))\n      marked.push(`$${metadata.namespace}/$${metadata.name}`);\n  const examples = marked.slice(0, 5).join(', ');\n  if (marked.length \u003e 0)\n    console.log(`$${message}. Policies that stay: $${marked.length}, such as $${examples}`);\n  return new Set(marked.map((it) =\u003e it.split('/')[0]));\n}\n\n/** A short form of cli/cluster/stale-workloads.ts. The Job may not read workloads. */\nasync function nameStaleWorkloads() {\n  const lines = new Set();\n  for (const namespace of namespaces)\n    for await (const pod of list(PODS, namespace, ''))\n      if (needsOperatorForEdits(pod)) lines.add(sayRestart(pod.metadata));\n  if (lines.size === 0) return;\n  // Helm 4 prints the whole log as one line, so semicolons separate the commands.\n  const last = 'then kubectl reload status -A names those for which a restart was not enough';\n  console.log(\n    `These workloads get no edits until you restart them: $${[...lines, last].join('; ')}`,\n  );\n}\n\nfunction needsOperatorForEdits({ metadata, spec }) {\n  if (metadata.deletionTimestamp || spec.restartPolicy !== 'Always') return false;\n  const { initContainers = [], containers, volumes = [] } = spec;\n  const all = [...initContainers, ...containers];\n  const apps = all.filter(({ name }) =\u003e !/^fleet-reload($$|-for-)/.test(name));\n  const passesEditsOn = volumes.some(({ name }) =\u003e name.startsWith('fleet-live-'));\n  if (apps.length \u003c all.length \u0026\u0026 !passesEditsOn) return true;\n  if (metadata.annotations?.['fleetreload.dev/slot'] === undefined) return false;\n  const mounted = new Set(apps.flatMap((it) =\u003e it.volumeMounts ?? []).map(({ name }) =\u003e name));\n  const read = [apps, volumes.filter(({ name }) =\u003e mounted.has(name))];\n  return /\"(name|secretName)\":\"[^\"]*-[0-9a-f]{16}\"/.test(JSON.stringify(read));\n}\n\nfunction sayRestart(pod) {\n  const { apiVersion, kind, name } = controllerOf(pod) ?? {};\n  const restart = (workload) =\u003e `kubectl rollout restart $${workload} -n $${pod.namespace}`;\n  if (apiVersion === 'apps/v1' \u0026\u0026 kind !== 'ReplicaSet')\n    return restart(`$${kind.toLowerCase()}/$${name}`);\n  if (kind === 'ReplicaSet' \u0026\u0026 pod.labels?.[TEMPLATE_HASH])\n    return restart(`deployment/$${name.replace(/-[^-]+$$/, '')}`);\n  return `replace the pod $${pod.name} in $${pod.namespace}`;\n}\n\n/**\n * Nothing enforces a bound any more, but the Deployment's controller notices that only at a write.\n * A refused template is no exception: it would roll out at the next event, when nobody is watching.\n */\nasync function removeBounds() {\n  for await (const set of listEverywhere(REPLICA_SETS, BOUND_LABEL)) {\n    await patch(REPLICA_SETS, set, { metadata: { labels: { [BOUND_LABEL]: null } } });\n    if (!set.labels[BOUND_LABEL].startsWith('refused.')) continue;\n    const undo = `kubectl rollout undo deployment/$${controllerOf(set)?.name} -n $${set.namespace}`;\n    console.log(\n      `Kubernetes is rolling out $${set.name}, which failed. Revert its config, and run: $${undo}`,\n    );\n  }\n}\n\nasync function findDetachedPods() {\n  const pods = [];\n  for await (const pod of listEverywhere(PODS, TEMPLATE_HASH))\n    if (pod.labels[TEMPLATE_HASH].startsWith(DETACHED_PREFIX) \u0026\u0026 !pod.deletionTimestamp)\n      pods.push(stripPod(pod));\n  return pods;\n}\n\nfunction stripPod({ namespace, name, uid, generateName, labels, ownerReferences, managedFields }) {\n  const isOurAnnotation = managedFields?.some(\n    (entry) =\u003e entry.manager === 'fleet-reload' \u0026\u0026 JSON.stringify(entry).includes(SAFE_TO_EVICT),\n  );\n  const hash = labels[TEMPLATE_HASH].slice(DETACHED_PREFIX.length);\n  return { namespace, name, uid, generateName, hash, ownerReferences, isOurAnnotation };\n}\n\n/** A ReplicaSet that gets a pod back deletes one, and prefers one that is not Ready. */\nasync function returnPods(pods) {\n  const waiting = [];\n  for (const [namespace, podsOfNamespace] of Map.groupBy(pods, (pod) =\u003e pod.namespace)) {\n    const sets = await Array.fromAsync(list(REPLICA_SETS, namespace, TEMPLATE_HASH), stripSet);\n    for (const pod of podsOfNamespace)\n      if (isSafeToReturn(pod, sets)) await returnPod(pod);\n      else waiting.push(pod);\n  }\n  return waiting;\n}\n\n/** A ReplicaSet that wants no pods deletes the pod at once, so its successors must serve first. */\nfunction isSafeToReturn({ generateName, hash }, sets) {\n  // A restore from a backup drops generateName.\n  const own = sets.find(({ name }) =\u003e\n    generateName ? `$${name}-` === generateName : name.endsWith(`-$${hash}`),\n  );\n  if (own === undefined) return false;\n  if (own.size \u003e 0) return true;\n  const siblings = sets.filter(({ deployment }) =\u003e deployment === own.deployment);\n  return siblings.every(({ size, available }) =\u003e available \u003e= size);\n}\n\nfunction returnPod(pod) {\n  const metadata = {\n    uid: pod.uid,\n    labels: { [TEMPLATE_HASH]: pod.hash },\n    ...(pod.isOurAnnotation \u0026\u0026 { annotations: { [SAFE_TO_EVICT]: null } }),\n    ownerReferences: (pod.ownerReferences ?? []).filter(({ controller }) =\u003e !controller),\n  };\n  return patch(PODS, pod, { metadata });\n}\n\nfunction stripSet({ metadata, spec, status }) {\n  return {\n    name: metadata.name,\n    deployment: controllerOf(metadata)?.uid,\n    size: spec.replicas,\n    available: status.availableReplicas ?? 0,\n  };\n}\n\nfunction controllerOf({ ownerReferences = [] }) {\n  return ownerReferences.find(({ controller }) =\u003e controller);\n}\n\n/** Yields the metadata of the objects in all namespaces that the operator served. */\nasync function* listEverywhere(resource, labelSelector = '') {\n  for (const namespace of NAMESPACES.split(','))\n    for await (const { metadata } of list(resource, namespace, labelSelector, METADATA_ONLY))\n      yield metadata;\n}\n\n/** A short form of `listInPages` in lib/kube/client.ts. This script can import nothing of ours. */\nasync function* list(resource, namespace, labelSelector, accept = 'application/json') {\n  let limit = MAX_PAGE_ITEMS;\n  for (let next = ''; ; ) {\n    const query = new URLSearchParams({ labelSelector, limit: String(limit), continue: next });\n    const answer = await request(`$${pathOf(resource, namespace)}?$${query.toString()}`, { accept });\n    if (answer === null) return;\n    const page = await readPage(answer, limit === 1 ? Infinity : MAX_PAGE_BYTES);\n    limit = Math.min(MAX_PAGE_ITEMS, Math.ceil(page === null ? limit / 8 : limit * 1.25));\n    if (page === null) continue;\n    yield* page.items ?? [];\n    next = page.metadata.continue;\n    if (!next) return;\n  }\n}\n\n/** Returns null as soon as the answer has more than `maxBytes`. */\nasync function readPage({ body }, maxBytes) {\n  const chunks = [];\n  let bytes = 0;\n  for await (const chunk of body) {\n    bytes += chunk.length;\n    if (bytes \u003e maxBytes) return null;\n    chunks.push(chunk);\n  }\n  return JSON.parse(Buffer.concat(chunks).toString());\n}\n\n/** Returns whether the object was changed. */\nasync function patch(resource, { namespace, name }, body, subresource = '') {\n  const path = `$${pathOf(resource, namespace)}/$${name}$${subresource}`;\n  const headers = { 'content-type': 'application/merge-patch+json' };\n  const answer = await request(path, headers, { method: 'PATCH', body: JSON.stringify(body) });\n  // The connection is free again only when the body has been read.\n  await answer?.arrayBuffer();\n  return answer !== null;\n}\n\nfunction pathOf({ group, plural }, namespace) {\n  return `/$${group}$${namespace \u0026\u0026 `/namespaces/$${namespace}`}/$${plural}`;\n}\n\n/** Returns null after a refusal: one object must not stop the others, or fail the uninstall. */\nasync function request(path, headers, options = {}) {\n  const answer = await fetch(server + path, { ...options, headers: { ...headers, authorization } });\n  if (answer.ok) return answer;\n  const text = await answer.text();\n  // The object was deleted meanwhile, or the policies went with their CRD.\n  if (answer.status !== 404) console.log(`The API server refused $${path}: $${text}`);\n  return null;\n}\n"]
          env:
            - { name: NAMESPACES, value: "" }
            - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
          resources:
            requests: { cpu: 5m, memory: 64Mi }
            limits: { memory: 256Mi }
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
---
# Source: fleet-reload/templates/default-class.yaml
# This is a hook because Helm cannot create an object in the same step as its CRD. It is left out if the class exists, because Helm 3 would fail on it.
# The delete policy replaces Helm's default, which would delete the class and any edits to it.
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadClass
metadata:
  name: default
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: hook-failed
    argocd.argoproj.io/hook: Skip
    argocd.argoproj.io/sync-options: Delete=false
    fleetreload.dev/chart-spec: "{\"releaseBudget\":\"4m30s\"}"
spec: {"releaseBudget":"4m30s"}
---
# Source: fleet-reload/templates/tests/rollout.yaml
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata:
  name: app
  namespace: fleet-reload-test
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  sources:
    - configMap: { name: app }
  targets: { selector: { matchLabels: { app: app } } }
  handle:
    http: { port: 8080, path: / }
    verify:
      http: { port: 8080, path: /, equals: { source: app, key: version } }
  waves:
    - { upTo: 1, bake: 2s }
    - { upTo: 100%, bake: 0s }
---
# Source: fleet-reload/templates/uninstalled.yaml
# The rules in account.yaml have been deleted by now, so the Job's account has its own. They are created before its permissions.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: fleet-reload-gone
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: Post-Delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
    helm.sh/hook-weight: "-1"
spec:
  failurePolicy: Fail
  matchConditions:
    - name: the-uninstall-job
      expression: request.userInfo.username == 'system:serviceaccount:fleet-reload-system:fleet-reload-gone'
  matchConstraints:
    resourceRules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [replicasets] }
      - { apiGroups: [""], apiVersions: [v1], operations: [UPDATE, DELETE], resources: [pods] }
  variables:
    - name: isPod
      expression: request.resource.resource == 'pods'
    - name: labels
      expression: "[object, oldObject].map(it, it.metadata.?labels.orValue({}))"
    - name: annotations
      expression: "[object, oldObject].map(it, it.metadata.?annotations.orValue({}))"
  validations:
    - expression: request.operation == 'UPDATE'
      message: the uninstall Job cannot delete pods
    - expression: >-
        object.spec == oldObject.spec && object.metadata.?finalizers == oldObject.metadata.?finalizers
        && variables.labels.all(some, some.all(key, key == (variables.isPod ? 'pod-template-hash' : 'fleetreload.dev/bound')
        || variables.labels[0][?key] == variables.labels[1][?key]))
        && variables.annotations.all(some, some.all(key, key == 'cluster-autoscaler.kubernetes.io/safe-to-evict'
        || variables.annotations[0][?key] == variables.annotations[1][?key]))
      message: the uninstall Job can only change fields that the operator has set
    - expression: >-
        variables.isPod || (!('fleetreload.dev/bound' in variables.labels[0]) && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences)
      message: the uninstall Job can only remove the bound from a ReplicaSet
    - expression: >-
        !variables.isPod || (object.metadata.?ownerReferences.orValue([])
        == oldObject.metadata.?ownerReferences.orValue([]).filter(owner, !owner.?controller.orValue(false))
        && variables.labels[1][?'pod-template-hash'].orValue('') == 'detached-' + variables.labels[0][?'pod-template-hash'].orValue(''))
      message: the uninstall Job can only return a detached pod to its ReplicaSet
---
# Source: fleet-reload/templates/uninstalled.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: fleet-reload-gone
  labels:
    app.kubernetes.io/name: fleet-reload
    app.kubernetes.io/instance: fleet-reload
    app.kubernetes.io/version: "0.2.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: fleet-reload-0.2.0
  annotations:
    helm.sh/hook: Post-Delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
    helm.sh/hook-weight: "-1"
spec:
  policyName: fleet-reload-gone
  validationActions: [Deny]
