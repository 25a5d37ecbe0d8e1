name: keydb
images: [keydb, dragonfly]
commands: [keydb-server, dragonfly]
holdsState: true
