name: opentelemetry-collector
images:
  - opentelemetry-collector
  - opentelemetry-collector-contrib
  - opentelemetry-collector-k8s
  - opentelemetry-collector-otlp
commands: [otelcol, otelcol-contrib, otelcol-k8s, otelcol-otlp]
ignoredAsSidecar: true
# There is no signal here, because the Collector exits if SIGHUP makes it load a bad file.
# Its chart opens this port, but does not declare it.
counters: { port: 8888 }
