name: redis
images: [redis, redis-stack, redis-stack-server]
commands: [redis-server]
# Redis can neither reload its config file nor check it.
holdsState: true
