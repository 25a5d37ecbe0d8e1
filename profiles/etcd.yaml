name: etcd
images: [etcd]
commands: [etcd]
holdsState: true
