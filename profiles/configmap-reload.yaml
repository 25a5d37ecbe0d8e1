name: configmap-reload
images: [configmap-reload]
pathFlags: [--volume-dir, -volume-dir]
watches: true
