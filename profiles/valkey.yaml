name: valkey
images: [valkey]
commands: [valkey-server]
holdsState: true
