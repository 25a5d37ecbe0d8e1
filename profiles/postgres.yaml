name: postgres
images: [postgres, postgresql]
commands: [postgres]
pathFlags: [config_file, hba_file, ssl_cert_file]
paths: [/etc/postgresql]
signal: { signal: SIGHUP, process: postgres }
refusals: [no changes were applied, was not reloaded]
holdsState: true
