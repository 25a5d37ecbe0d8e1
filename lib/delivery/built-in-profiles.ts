// `make generate` writes this file from profiles/.

import type { Profile } from '../../crds/profile.ts';

// biome-ignore format: generated
export const BUILT_IN_PROFILES: readonly Profile[] = [
  {"name":"alertmanager","images":["alertmanager"],"commands":["alertmanager"],"pathFlags":["--config.file"],"paths":["/etc/alertmanager/alertmanager.yml"],"http":{"port":9093,"path":"/-/reload","unlessFlags":["--web.listen-address","--web.config.file","--web.route-prefix","--web.external-url"]},"signal":{"signal":"SIGHUP","process":"alertmanager"},"refusals":["Loading configuration file failed"],"holdsState":true},
  {"name":"argocd-controller","commands":["argocd-application-controller","argocd-applicationset-controller","argocd-dex"],"trustPaths":["/app/config/ssh","/app/config/tls","/app/config/gpg/source"],"apiConfigMaps":["argocd-cm"]},
  {"name":"argocd-notifications","commands":["argocd-notifications"],"trustPaths":["/app/config/tls"],"apiConfigMaps":["argocd-notifications-cm"]},
  {"name":"argocd-server","commands":["argocd-server"],"trustPaths":["/app/config/ssh","/app/config/tls"],"apiConfigMaps":["argocd-cm","argocd-rbac-cm"]},
  {"name":"argocd","images":["argocd"],"commands":["argocd-repo-server"],"trustPaths":["/app/config/ssh","/app/config/tls","/app/config/gpg/source"]},
  {"name":"configmap-reload","images":["configmap-reload"],"pathFlags":["--volume-dir","-volume-dir"],"watches":true},
  {"name":"coredns","images":["coredns"],"commands":["coredns"],"pathFlags":["-conf"],"paths":["/etc/coredns/Corefile"],"watches":true,"signal":{"signal":"SIGUSR1","process":"coredns"},"refusals":["Restart failed","Corefile parse failed"],"counters":{"port":9153}},
  {"name":"envoy","images":["envoy"],"commands":["envoy"],"refusals":["Filesystem config update rejected","Filesystem config update failure"]},
  {"name":"fluent-bit","images":["fluent-bit"],"commands":["fluent-bit"],"ignoredAsSidecar":true,"pathFlags":["--config","-c"],"paths":["/fluent-bit/etc/fluent-bit.conf"],"refusals":["Reloading is halted","Reloading is aborted","[error] [config]"],"check":["/fluent-bit/bin/fluent-bit","--dry-run","-c","{config}"],"counters":{"port":2020,"path":"/api/v2/metrics/prometheus"}},
  {"name":"gunicorn","commands":["gunicorn"],"canRunTwice":true},
  {"name":"haproxy","images":["haproxy"],"commands":["haproxy"],"pathFlags":["-f"],"paths":["/usr/local/etc/haproxy/haproxy.cfg"],"signal":{"signal":"SIGUSR2","process":"haproxy","renewsWorkers":true},"check":["haproxy","-c","-f","{config}"],"canRunTwice":true},
  {"name":"litellm","images":["litellm"],"commands":["litellm"],"canRunTwice":true},
  {"name":"mosquitto","images":["mosquitto"],"commands":["mosquitto"],"pathFlags":["-c"],"paths":["/mosquitto/config/mosquitto.conf"],"signal":{"signal":"SIGHUP","process":"mosquitto"},"refusals":["Error found at","Invalid line in acl_file"],"holdsState":true},
  {"name":"nats","images":["nats"],"commands":["nats-server"],"pathFlags":["--config","-config","-c"],"paths":["/etc/nats/nats-server.conf"],"signal":{"signal":"SIGHUP","process":"nats-server"},"refusals":["Failed to reload server configuration"],"notRefusals":["config reload not supported","config reload does not support"],"check":["nats-server","-t","-c","{config}"],"holdsState":true},
  {"name":"nginx","images":["nginx","nginx-unprivileged"],"commands":["nginx"],"pathFlags":["-c"],"paths":["/etc/nginx/nginx.conf","/etc/nginx"],"templatePaths":["/etc/nginx/templates"],"signal":{"signal":"SIGHUP","process":"nginx","renewsWorkers":true},"check":["nginx","-t","-c","{config}"],"canRunTwice":true},
  {"name":"opentelemetry-collector","images":["opentelemetry-collector","opentelemetry-collector-contrib","opentelemetry-collector-k8s","opentelemetry-collector-otlp"],"commands":["otelcol","otelcol-contrib","otelcol-k8s","otelcol-otlp"],"ignoredAsSidecar":true,"counters":{"port":8888}},
  {"name":"postgres","images":["postgres","postgresql"],"commands":["postgres"],"pathFlags":["config_file","hba_file","ssl_cert_file"],"paths":["/etc/postgresql"],"signal":{"signal":"SIGHUP","process":"postgres"},"refusals":["no changes were applied","was not reloaded"],"holdsState":true},
  {"name":"prometheus","images":["prometheus"],"commands":["prometheus"],"pathFlags":["--config.file"],"paths":["/etc/prometheus/prometheus.yml"],"http":{"port":9090,"path":"/-/reload","ifFlags":["--web.enable-lifecycle"],"unlessFlags":["--web.listen-address","--web.config.file","--web.route-prefix","--web.external-url"]},"signal":{"signal":"SIGHUP","process":"prometheus"},"refusals":["Error reloading config"],"holdsState":true},
  {"name":"redis","images":["redis","redis-stack","redis-stack-server"],"commands":["redis-server"],"holdsState":true},
  {"name":"spring-boot","paths":["/config"],"http":{"port":8080,"path":"/actuator/refresh","unlessFlags":["--server.port","--management.server.port"]}},
  {"name":"traefik","images":["traefik"],"commands":["traefik"],"pathFlags":["--providers.file.directory","--providers.file.filename"],"paths":["/etc/traefik"],"watches":true,"refusals":["Error occurred during watcher callback","Error while building configuration","Cannot start the provider *file.Provider"],"scansDirectories":true},
  {"name":"unbound","images":["unbound"],"commands":["unbound"],"pathFlags":["-c"],"paths":["/etc/unbound/unbound.conf"],"signal":{"signal":"SIGHUP","process":"unbound"},"check":["unbound-checkconf","{config}"],"canRunTwice":true},
  {"name":"valkey","images":["valkey"],"commands":["valkey-server"],"holdsState":true},
  {"name":"vault","images":["vault"],"commands":["vault"],"holdsState":true},
];
