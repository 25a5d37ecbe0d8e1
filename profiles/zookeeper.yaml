name: zookeeper
images: [zookeeper]
commands: [zkServer.sh]
holdsState: true
