# The leader was lost before the bake. The canary reported late, and a second pod got the edit.
with a written policy:
  settings:
    pods: 3
    edit: faulty
    lostAtStep: 16
    outageSeconds: 0
    reconnectSeconds: [100, 1, 1]
    kubeletSeconds: [2, 30, 60]
  events: []
