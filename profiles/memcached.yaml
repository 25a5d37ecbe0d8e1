name: memcached
images: [memcached]
commands: [memcached]
holdsState: true
