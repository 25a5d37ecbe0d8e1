name: clickhouse
images: [clickhouse, clickhouse-server]
commands: [clickhouse-server]
holdsState: true
