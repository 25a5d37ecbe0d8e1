name: unbound
images: [unbound]
commands: [unbound]
pathFlags: [-c]
paths: [/etc/unbound/unbound.conf]
signal: { signal: SIGHUP, process: unbound }
check: [unbound-checkconf, "{config}"]
canRunTwice: true
