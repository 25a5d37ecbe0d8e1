# Every value, with its default. README.md is made from the comments here (`make generate`), values.schema.json refuses what is none.

# What runs. No registry has the images yet: `make images` writes archives for yours.
image:
  # The operator's image.
  repository: localhost/fleet-reload-operator
  # Its tag. Empty: the chart's appVersion.
  tag: dev
  # Its digest, sha256:…, which wins over the tag.
  digest: ""
  # When the kubelet pulls it.
  pullPolicy: IfNotPresent
sidecar:
  # What injection puts into pods: of the same release as the operator.
  image:
    # The sidecar's image.
    repository: localhost/fleet-reload-sidecar
    # Its tag. Empty: the chart's appVersion.
    tag: dev
    # Its digest, sha256:…, which wins over the tag.
    digest: ""
# Secrets with the credentials of a registry, such as [{name: regcred}]. For the operator; injected pods need their own.
# The namespace that `helm test` makes has none of them: where images can only be pulled with them, it cannot pass.
imagePullSecrets: []

# One leads, the others take over: at once when its container has ended, else within lease.duration. Neither start nor change of the leader reloads any pod.
replicas: 2
# debug, info, warn or error.
logLevel: info
link:
  # TLS groups by which sidecars and operator agree on a key, the preferred first. With X25519MLKEM768:X25519 what is recorded stays secret from later quantum computers, for 7 KB of memory a pod.
  groups: X25519:P-256
lease:
  # After so long without a renewal another replica takes over.
  duration: 15s
  # A leader that could not renew for so long stops leading.
  renewDeadline: 10s
  # Between two tries to take or renew the Lease.
  retryPeriod: 2s

# The namespaces with policies, such as [shop, blog]: the operator gets a Role in each, sees no other, and has no ClusterRole on what is in a
# namespace. They must be there already. Empty: all namespaces. See docs/operations/install.md for what such an operator cannot do.
namespaces: []
secrets:
  # Lets policies name Secrets, as sources and for metrics gates. The operator can then read and write Secrets where it has policies.
  enabled: true
  # Only the Secrets of these namespaces. Empty: of all that have policies.
  namespaces: []

# The operator's copies of a ConfigMap have its labels, except those by which a known tool would prune or load them. Copies of a Secret have none of its labels. This list changes that: `team` is always copied, `team=shop` is added, and `team-` is never copied.
copyLabels: []

# Lets the operator make Jobs for gates.job and preflight.command. Whoever may write a ReloadPolicy may then run any pod in that policy's namespace, but none with access to its node.
jobGate: false
# Lets the operator read the logs of pods where it has policies. The gate `errors` counts their lines, and the reason for a refused edit quotes the app's error.
podLogs: true

injection:
  # Of the webhook, the program that the API server asks about new pods. They run on different nodes where they can.
  replicas: 2
  # Its bounds: whoever floods the webhook uses up these, and nothing of the operator.
  resources:
    requests: { cpu: 25m, memory: 96Mi }
    limits: { cpu: 500m, memory: 256Mi }
  # Ignore: a pod that we cannot answer for starts without the sidecar, is counted, and named. Fail: it does not start until we can.
  failurePolicy: Ignore
  certManager:
    # cert-manager signs what the webhook is served by, and tells the API server its CA. Otherwise the operator does both.
    enabled: false
    # Who signs, such as {kind: ClusterIssuer, name: internal}. Empty: a self-signing Issuer that the chart makes.
    issuerRef: {}

  # A ConfigMap in the operator's namespace whose ca.crt signed the certificate that your API server shows webhooks: then nobody else is answered. See docs/operations/certificates.md.
  clientCa: ""

externalConfig:
  # Runs a program of its own that copies config from Consul, etcd, Spring Cloud Config, S3 or a web server into ConfigMaps and, with secrets.enabled, into Secrets. See docs/guides/external-config.md.
  enabled: false
  # What ExternalConfigs may ask beside public addresses and Services of their own namespace, such as [consul.infra.svc, 10.20.0.0/16].
  allow: []
  # The ServiceAccounts whose AWS roles ExternalConfigs of the same namespace may use, such as [{namespace: shop, name: config-reader}]. See docs/guides/external-config.md.
  awsServiceAccounts: []
  # Its bounds.
  resources:
    requests: { cpu: 10m, memory: 96Mi }
    limits: { memory: 512Mi }

messages:
  # What messages call this cluster, where one channel has several.
  cluster: ""
  # Who is told of rollouts, such as [{name: team, kind: Slack, secret: slack-team}]. The Secret, in the operator's namespace, has the keys url and key. See docs/operations/messages.md.
  receivers: []

defaultClass:
  # Creates the ReloadClass default. Policies of protected namespaces use it, unless an annotation names another class. It stays after an uninstall.
  create: true
  # Its spec, such as {mode: Observe}. See docs/guides/protect.md.
  spec: { releaseBudget: 4m30s }

crds:
  # The definitions of ReloadPolicy, ReloadClass and Reload come, and are upgraded, with the release.
  install: true
  # They stay when the release is uninstalled, and with them all policies. false: all policies and Reloads are deleted with them.
  keep: true

roles:
  # Aggregates our kinds to the roles view, edit and admin, and makes a role for who approves, pauses, promotes, aborts and retries. The role edit cannot approve or promote. Lets every user read ReloadClasses.
  create: true

serviceAccount:
  # An account that is there already. Empty: the chart makes one.
  name: ""
  # Annotations of the one that is made.
  annotations: {}

# 10,000 sidecars over TLS take about three quarters of the memory.
resources:
  requests: { cpu: 50m, memory: 128Mi }
  limits: { memory: 1Gi }
# More of its environment, such as [{name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://otel-collector.monitoring:4318"}]. See docs/operations/traces.md.
env: []
# A PriorityClass, such as system-cluster-critical. Empty: the chart's own, which is scheduled before apps and preempts no pod.
priorityClassName: ""
# Labels of the nodes that it may run on.
nodeSelector: {}
# Taints that it tolerates.
tolerations: []
# Replaces the default, which keeps replicas on different nodes where it can.
affinity: {}
# Annotations of its pods.
podAnnotations: {}
# Labels of its pods, beside the chart's.
podLabels: {}
podDisruptionBudget:
  # A drain leaves one replica of the operator and one of the webhook, so that neither an edit nor a new pod waits. Not made for one replica, which could never be drained.
  enabled: true

networkPolicy:
  # Into the operator: the link, the port of Prometheus, and what the webhook asks. Into the webhook: its port, and that of Prometheus.
  enabled: true

metrics:
  # A Secret in the operator's namespace whose key token Prometheus has to send as its bearer token. Empty: every pod that reaches port 9090 may read the names of all policies.
  tokenSecret: ""

serviceMonitor:
  # For the Prometheus Operator: /metrics of every replica of the operator and of the webhook.
  enabled: false
  # How often it is asked.
  interval: 30s
  # Labels by which your Prometheus finds it, such as {release: prometheus}.
  labels: {}

prometheusRule:
  # For the Prometheus Operator: alerts, each with a section in docs/operations/troubleshooting.md.
  enabled: false
  # Labels by which your Prometheus finds it, such as {release: prometheus}.
  labels: {}
  # What Prometheus calls the operator's metrics. Empty: the name of our Service for them, as a ServiceMonitor has it.
  job: ""
  # The URL of your copy of the troubleshooting page. Each alert links to its section there.
  runbooks: docs/operations/troubleshooting.md

dashboard:
  # A ConfigMap with a dashboard, which Grafana's sidecar takes up.
  enabled: false
  # Labels by which that sidecar finds it.
  labels: { grafana_dashboard: "1" }
  # Annotations, such as the folder that it goes into.
  annotations: {}
