name: valkey
images: [valkey, redis]
commands: [valkey-server, redis-server]
holdsState: true
