name: alertmanager
images: [alertmanager]
commands: [alertmanager]
pathFlags: [--config.file]
paths: [/etc/alertmanager/alertmanager.yml]
http:
  port: 9093
  path: /-/reload
  portFlags: [--web.listen-address]
  prefixFlags: [--web.route-prefix, --web.external-url]
  # This file can turn on TLS or a login.
  unlessFlags: [--web.config.file]
signal: { signal: SIGHUP, process: alertmanager }
refusals: [Loading configuration file failed]
holdsState: true
