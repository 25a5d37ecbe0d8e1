name: prometheus
images: [prometheus]
commands: [prometheus]
pathFlags: [--config.file]
paths: [/etc/prometheus/prometheus.yml]
http:
  port: 9090
  path: /-/reload
  ifFlags: [--web.enable-lifecycle]
  unlessFlags: [--web.listen-address, --web.config.file, --web.route-prefix, --web.external-url]
signal: { signal: SIGHUP, process: prometheus }
refusals: [Error reloading config]
holdsState: true
