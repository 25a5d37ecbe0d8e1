-- Actions apply to a running rollout. Retry applies to any rollout that has not succeeded.
local outcome = obj.status ~= nil and obj.status.outcome or nil
local runs = outcome == nil
local isPaused = false
for _, entry in ipairs((obj.status or {}).actions or {}) do
    if entry.action == "Pause" and entry.refused == nil then isPaused = true end
end
-- Each action gets its own table, because Argo CD rejects a shared table as a cycle.
local function ask(...)
    local params = {}
    for _, name in ipairs({...}) do table.insert(params, {name = name}) end
    return params
end
return {
    approve = {disabled = not runs, params = ask("wave", "reason"), iconClass = "fa fa-fw fa-check", displayName = "Approve a wave"},
    pause = {disabled = not runs or isPaused, params = ask("reason"), iconClass = "fa fa-fw fa-pause-circle", displayName = "Pause"},
    resume = {disabled = not runs or not isPaused, iconClass = "fa fa-fw fa-play-circle", displayName = "Resume"},
    promote = {disabled = not runs, params = ask("wave", "reason"), iconClass = "fa fa-fw fa-forward", displayName = "Promote up to a wave, or all"},
    abort = {disabled = not runs, params = ask("reason"), iconClass = "fa fa-fw fa-undo", displayName = "Abort: back to stable"},
    retry = {
        disabled = outcome == "Succeeded",
        params = ask("reason"),
        iconClass = "fa fa-fw fa-redo",
        displayName = "Retry what failed",
    },
}
