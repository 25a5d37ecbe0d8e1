name: mongodb
images: [mongo, mongodb, mongodb-community-server]
commands: [mongod]
holdsState: true
