# All sidecars stay silent for over 90 s, so the edit becomes stable without a wave.
with a generated policy:
  settings:
    pods: 3
    edit: good
    lostAtStep: 0
    outageSeconds: 0
    reconnectSeconds: [100, 100, 100]
    kubeletSeconds: [2, 30, 60]
  events: []
