name: rabbitmq
images: [rabbitmq]
commands: [rabbitmq-server]
holdsState: true
