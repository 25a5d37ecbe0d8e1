name: influxdb
images: [influxdb]
commands: [influxd]
holdsState: true
