# Default values. `make generate` builds README.md from these comments, and values.schema.json rejects unknown keys.

# The images are not published yet. `kubectl reload install` builds them, and sets these values.
image:
  # The operator's image.
  repository: localhost/fleet-reload-operator
  # The image tag. If empty, the chart's appVersion is used.
  tag: dev
  # The image digest (sha256:…). Takes precedence over the tag.
  digest: ""
  # The image pull policy.
  pullPolicy: IfNotPresent
sidecar:
  # The image that is injected into pods. Use the same version as the operator.
  image:
    # The sidecar's image.
    repository: localhost/fleet-reload-sidecar
    # The image tag. If empty, the chart's appVersion is used.
    tag: dev
    # The image digest (sha256:…). Takes precedence over the tag.
    digest: ""
  # Image pull Secrets that a pod gets with the sidecar, such as [{name: regcred}]. Create them in each protected namespace, and in the operator's. `kubectl reload install --pull-secret` sets this value and the next.
  imagePullSecrets: []
# Image pull Secrets for Fleet Reload's own pods, such as [{name: regcred}].
imagePullSecrets: []

# The number of operator replicas. A standby takes over immediately if the leader's container exits, and otherwise within lease.duration. Starting or changing the leader does not reload any pods.
replicas: 2
# The log level: debug, info, warn or error.
logLevel: info
link:
  # TLS key exchange groups for sidecar connections, in order of preference. X25519MLKEM768:X25519 adds post-quantum protection and uses 7 KB more memory per pod.
  groups: X25519:P-256
lease:
  # How long a standby waits after the last renewal before it takes over.
  duration: 15s
  # How long the leader keeps trying to renew the Lease before it steps down.
  renewDeadline: 10s
  # The interval between attempts to acquire or renew the Lease.
  retryPeriod: 2s

# Restricts the operator to these existing namespaces, such as [shop, blog]. It gets a Role in each one instead of cluster-wide access to
# namespaced resources. If empty, it watches all namespaces. For the limitations, see docs/operations/install.md.
namespaces: []
# Namespaces that the webhook skips, besides kube-system and the operator's own. The fleetreload.dev/protect label has no effect on them.
excludedNamespaces: [kube-node-lease]
secrets:
  # Allows policies to use Secrets as sources and in metrics gates. This gives the operator access to Secrets in namespaces that have the fleetreload.dev/protect label, or in those listed in `namespaces`.
  enabled: true

# Overrides the labels on the operator's copies: `team` always copies that label, `team=shop` adds it, and `team-` never copies it. By default, ConfigMap copies keep all labels except those that would make a known tool prune or load them, and Secret copies keep only those that decide about backups.
copyLabels: []

# Allows the operator to create Jobs for gates.job and preflight.command. Anyone who can write a ReloadPolicy can then run arbitrary pods in its namespace, but without access to the node.
jobGate: false
# Allows the operator to read pod logs in namespaces that have the fleetreload.dev/protect label, or in those listed in `namespaces`. Logs are used by the `errors` and `refusal` gates, and to keep the encrypted log of a failed pod.
podLogs: true

# The admission webhook. docs/operations/install.md has the network values for each platform.
webhook:
  # The number of admission webhook replicas. They are spread across nodes where possible.
  replicas: 2
  # Resource requests and limits for the webhook. It runs separately, so flooding it does not use the operator's resources.
  resources:
    requests: { cpu: 25m, memory: 96Mi }
    limits: { cpu: 500m, memory: 256Mi }
  # What happens to new pods while the webhook is unavailable. With Ignore, they start unprotected and are reported. With Fail, they are not created. Fail needs networkPolicy.webhookFrom or webhook.clientCa.
  failurePolicy: Ignore
  certManager:
    # Uses cert-manager instead of the operator to issue the webhook's certificate and inject its CA bundle.
    enabled: false
    # The issuer to use, such as {kind: ClusterIssuer, name: internal}. If empty, the chart creates a self-signed Issuer.
    issuerRef: {}

  # A ConfigMap in the operator's namespace whose ca.crt verifies the API server's client certificate. If set, the webhook rejects all other clients. See docs/operations/security.md.
  clientCa: ""
  # The port that the API server calls. A firewall between the control plane and the nodes must allow it.
  port: 9443
  # The port of the webhook's metrics.
  metricsPort: 9090
  # The port of the webhook's probes.
  probePort: 9091
  # Runs the webhook on the node's network, for an API server that cannot reach pods. Each replica needs a node on which the three ports are free.
  hostNetwork: false
  # The webhook's DNS policy. If empty, it uses the cluster's DNS, which it needs to find the operator.
  dnsPolicy: ""

egress:
  # The hosts and networks that metrics gates and ExternalConfigs can connect to, in addition to Services in their own namespace, such as [prometheus.monitoring, api.datadoghq.com, 10.20.0.0/16]. An entry such as {host: mimir.monitoring, port: 8080, namespaces: [shop]} opens only that port, and only to those namespaces. See docs/operations/security.md.
  allow: []
  # Networks to exclude from the networks in egress.allow, such as those of your pods, Services and nodes.
  deny: []
proxy:
  # An HTTP proxy for notifications, metrics gates and ExternalConfigs, such as http://proxy.example.com:3128.
  url: ""
  # The only hosts that are reached through the proxy, such as [hooks.slack.com]. Gates and ExternalConfigs also need the same name in egress.allow.
  hosts: []
  # A Secret in the operator's namespace whose `login` key has the proxy's user:password.
  loginSecret: ""

externalConfig:
  # Runs a separate controller that copies config from Consul, etcd, Spring Cloud Config, S3 or a web server into ConfigMaps and, with secrets.enabled, into Secrets. See docs/guides/external-config.md.
  enabled: false
  # The ServiceAccounts whose AWS roles ExternalConfigs in the same namespace can use, such as [{namespace: shop, name: config-reader}]. See docs/guides/external-config.md.
  awsServiceAccounts: []
  # Resource requests and limits for the ExternalConfig controller.
  resources:
    requests: { cpu: 10m, memory: 96Mi }
    limits: { memory: 512Mi }

messages:
  # The cluster name to show in notifications. Useful if several clusters share a channel.
  cluster: ""
  # Where to send rollout notifications, such as [{name: team, kind: Slack, secret: slack-team}]. The Secret must be in the operator's namespace, and contains url and an optional signing key. See docs/operations/monitoring.md.
  receivers: []

defaultClass:
  # Creates the ReloadClass named default, which generated policies use unless an annotation selects another class. It is kept after an uninstall.
  create: true
  # The spec of the default class, such as {mode: Observe}. An upgrade writes only the fields that you change here, so other edits of the class stay. See docs/guides/classes.md.
  spec: { releaseBudget: 4m30s }

crds:
  # Installs and upgrades the CRDs as part of the release.
  install: true
  # Keeps the CRDs after an uninstall. If false, uninstalling also deletes all policies and Reloads.
  keep: true

roles:
  # Adds Fleet Reload resources to the view, edit and admin roles, and creates a role for approving, pausing, promoting, aborting and retrying rollouts. The edit role cannot approve or promote.
  create: true
  # Users, groups and ServiceAccounts that can read all ReloadClasses, such as [{kind: Group, name: developers}]. Without that right, `kubectl reload` works, but cannot show what a policy inherits.
  classReaders: []

serviceAccount:
  # An existing ServiceAccount to use. If empty, the chart creates one.
  name: ""
  # Annotations for the ServiceAccount that the chart creates.
  annotations: {}

# Resource requests and limits for the operator. The limit is enough for 10,000 connected sidecars.
resources:
  requests: { cpu: 50m, memory: 128Mi }
  limits: { memory: 1536Mi }
# Additional environment variables for the operator, such as [{name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://otel-collector.monitoring:4318"}]. See docs/operations/monitoring.md.
env: []
# The PriorityClass to use, such as system-cluster-critical. If empty, the chart creates a non-preempting class that is scheduled ahead of apps.
priorityClassName: ""
# The node selector for Fleet Reload's pods.
nodeSelector: { kubernetes.io/os: linux }
# Tolerations for Fleet Reload's pods.
tolerations: []
# Affinity rules. These replace the default, which spreads replicas across nodes where possible.
affinity: {}
# Additional pod annotations.
podAnnotations: {}
# Additional pod labels.
podLabels: {}
podDisruptionBudget:
  # Keeps one operator replica and one webhook replica running during a node drain. No budget is created for a single replica, because it would block the drain.
  enabled: true

networkPolicy:
  # Restricts ingress to the operator's sidecar, metrics and slot ports, and to the webhook's admission and metrics ports.
  enabled: true
  # The NetworkPolicy peers that can reach the webhook's admission port, such as [{ipBlock: {cidr: 172.16.0.0/28}}]. They must include the API server, or new pods start unprotected. If empty, every client can connect.
  webhookFrom: []

metrics:
  # A Secret in the operator's namespace whose `token` key Prometheus must send as a bearer token. If empty, the operator creates the Secret fleet-reload-metrics-token. The ServiceMonitor sends either one.
  tokenSecret: ""
  # Serves metrics without a token. Any pod that can reach port 9090 can then read the names of all protected namespaces and workloads.
  public: false

serviceMonitor:
  # Creates a Prometheus Operator ServiceMonitor for all operator and webhook replicas.
  enabled: false
  # The scrape interval.
  interval: 30s
  # Labels that match your ServiceMonitor selector, such as {release: prometheus}.
  labels: {}

prometheusRule:
  # Creates a PrometheusRule with alerts. Each alert has a runbook in docs/operations/troubleshooting.md.
  enabled: false
  # Labels that match your rule selector, such as {release: prometheus}.
  labels: {}
  # The Prometheus job name of the operator's metrics. If empty, the name of the metrics Service is used, which matches the ServiceMonitor.
  job: ""
  # The URL of your copy of the troubleshooting page. Each alert links to its section there.
  runbooks: docs/operations/troubleshooting.md

dashboard:
  # Creates a ConfigMap with a dashboard for the Grafana sidecar to load.
  enabled: false
  # Labels that the Grafana sidecar selects on.
  labels: { grafana_dashboard: "1" }
  # Annotations for the ConfigMap, for example to set the Grafana folder.
  annotations: {}
