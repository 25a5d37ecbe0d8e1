name: haproxy
images: [haproxy]
commands: [haproxy]
pathFlags: [-f]
paths: [/usr/local/etc/haproxy/haproxy.cfg]
signal: { signal: SIGUSR2, process: haproxy, renewsWorkers: true }
check: [haproxy, -c, -f, "{config}"]
canRunTwice: true
