name: kafka
images: [kafka, redpanda]
commands: [kafka-server-start.sh]
holdsState: true
