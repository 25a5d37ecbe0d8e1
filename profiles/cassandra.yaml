name: cassandra
images: [cassandra, scylla]
commands: [cassandra]
holdsState: true
