name: fluent-bit
images: [fluent-bit]
commands: [fluent-bit]
ignoredAsSidecar: true
pathFlags: [--config, -c]
paths: [/fluent-bit/etc/fluent-bit.conf]
# After a syntax error, only the parser logs a line.
refusals: [Reloading is halted, Reloading is aborted, "[error] [config]"]
check: [/fluent-bit/bin/fluent-bit, --dry-run, -c, "{config}"]
counters: { port: 2020, path: /api/v2/metrics/prometheus }
