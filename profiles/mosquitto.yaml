name: mosquitto
images: [mosquitto]
commands: [mosquitto]
pathFlags: [-c]
paths: [/mosquitto/config/mosquitto.conf]
signal: { signal: SIGHUP, process: mosquitto }
refusals: [Error found at, Invalid line in acl_file]
holdsState: true
