name: traefik
images: [traefik]
commands: [traefik]
pathFlags: [--providers.file.directory, --providers.file.filename]
# Without these flags, a static config file may name the dynamic files.
paths: [/etc/traefik]
watches: true
scansDirectories: true
refusals:
  - Error occurred during watcher callback
  - Error while building configuration
  - Cannot start the provider *file.Provider
