name: minio
images: [minio]
commands: [minio]
holdsState: true
