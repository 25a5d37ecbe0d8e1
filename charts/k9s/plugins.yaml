# Keys for the view of ReloadPolicies in k9s (`:rp`). They need `kubectl reload` and `less`.
# Add these entries to your plugins.yaml. `k9s info` prints its path.
plugins:
  fleet-reload-get:
    shortCut: i
    description: Rollout
    scopes: [reloadpolicies]
    command: sh
    args: [-c, 'kubectl reload "$@" 2>&1 | less', sh, get, $NAME, -n, $NAMESPACE, --context, $CONTEXT]
  fleet-reload-history:
    shortCut: t
    description: History
    scopes: [reloadpolicies]
    command: sh
    args: [-c, 'kubectl reload "$@" 2>&1 | less', sh, history, $NAME, -n, $NAMESPACE, --context, $CONTEXT]
  fleet-reload-approve:
    shortCut: a
    description: Approve
    scopes: [reloadpolicies]
    confirm: true
    dangerous: true
    command: sh
    args: [-c, 'kubectl reload "$@" 2>&1 | less', sh, approve, $NAME, -n, $NAMESPACE, --context, $CONTEXT]
  fleet-reload-pause:
    shortCut: p
    description: Pause
    scopes: [reloadpolicies]
    confirm: true
    dangerous: true
    command: sh
    args: [-c, 'kubectl reload "$@" 2>&1 | less', sh, pause, $NAME, -n, $NAMESPACE, --context, $CONTEXT]
  fleet-reload-resume:
    shortCut: u
    description: Resume
    scopes: [reloadpolicies]
    confirm: true
    dangerous: true
    command: sh
    args: [-c, 'kubectl reload "$@" 2>&1 | less', sh, resume, $NAME, -n, $NAMESPACE, --context, $CONTEXT]
  fleet-reload-abort:
    shortCut: b
    description: Abort
    scopes: [reloadpolicies]
    confirm: true
    dangerous: true
    command: sh
    args: [-c, 'kubectl reload "$@" 2>&1 | less', sh, abort, $NAME, -n, $NAMESPACE, --context, $CONTEXT]
