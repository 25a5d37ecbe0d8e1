name: nginx
images: [nginx, nginx-unprivileged]
commands: [nginx]
pathFlags: [-c]
paths: [/etc/nginx/nginx.conf, /etc/nginx]
templatePaths: [/etc/nginx/templates]
signal: { signal: SIGHUP, process: nginx, renewsWorkers: true }
check: [nginx, -t, -c, "{config}"]
canRunTwice: true
