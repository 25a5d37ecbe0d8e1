name: alertmanager
images: [alertmanager]
commands: [alertmanager]
pathFlags: [--config.file]
paths: [/etc/alertmanager/alertmanager.yml]
http:
  port: 9093
  path: /-/reload
  unlessFlags: [--web.listen-address, --web.config.file, --web.route-prefix, --web.external-url]
signal: { signal: SIGHUP, process: alertmanager }
refusals: [Loading configuration file failed]
holdsState: true
