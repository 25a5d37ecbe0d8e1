name: prometheus
images: [prometheus]
commands: [prometheus]
pathFlags: [--config.file]
paths: [/etc/prometheus/prometheus.yml]
http:
  port: 9090
  path: /-/reload
  ifFlags: [--web.enable-lifecycle]
  portFlags: [--web.listen-address]
  prefixFlags: [--web.route-prefix, --web.external-url]
  # This file can turn on TLS or a login.
  unlessFlags: [--web.config.file]
signal: { signal: SIGHUP, process: prometheus }
refusals: [Error reloading config]
holdsState: true
