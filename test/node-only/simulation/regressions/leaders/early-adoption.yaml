# A new leader made an edit stable after 45 s, although the silent sidecars had not copied it yet.
with a generated policy:
  settings:
    pods: 3
    edit: good
    lostAtStep: 0
    outageSeconds: 0
    reconnectSeconds: [70, 70, 70]
    kubeletSeconds: [2, 30, 60]
  events: []
