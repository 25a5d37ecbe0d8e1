name: nats
images: [nats]
commands: [nats-server]
pathFlags: [--config, -config, -c]
paths: [/etc/nats/nats-server.conf]
signal: { signal: SIGHUP, process: nats-server }
refusals: [Failed to reload server configuration]
# Such an edit is valid, and the next start must get it.
notRefusals: [config reload not supported, config reload does not support]
check: [nats-server, -t, -c, "{config}"]
holdsState: true
