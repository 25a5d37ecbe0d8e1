-- These set spec.paused. Self-heal takes that back only if Git has the field. To pause one rollout, pause its Reload.
local isPaused = obj.spec.paused == true
return {
    pause = {disabled = isPaused, iconClass = "fa fa-fw fa-pause-circle", displayName = "Pause all rollouts"},
    resume = {disabled = not isPaused, iconClass = "fa fa-fw fa-play-circle", displayName = "Resume rollouts"},
}
