name: coredns
images: [coredns]
commands: [coredns]
pathFlags: [-conf]
paths: [/etc/coredns/Corefile]
# Nearly every Corefile has the plugin `reload`. Without it, the next start reads the edit.
watches: true
signal: { signal: SIGUSR1, process: coredns }
refusals: [Restart failed, Corefile parse failed]
counters: { port: 9153 }
