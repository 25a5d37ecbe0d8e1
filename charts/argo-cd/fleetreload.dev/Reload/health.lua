-- The record of one rollout. A rollout that was aborted or rolled back stays Degraded.
local health = {Succeeded = "Healthy", Superseded = "Healthy", RolledBack = "Degraded", RollbackFailed = "Degraded", Aborted = "Degraded"}
local status = obj.status or {}
if status.outcome ~= nil then
    return {status = health[status.outcome] or "Unknown", message = status.message}
end

for _, entry in ipairs(status.actions or {}) do
    if entry.action == "Pause" and entry.refused == nil then
        return {status = "Suspended", message = "paused by " .. entry.by .. (entry.reason and ": " .. entry.reason or "")}
    end
end
if (status.awaitsApproval or 0) > 0 then
    return {status = "Suspended", message = "wave " .. status.awaitsApproval .. " waits for approval"}
end
return {status = "Progressing", message = obj.spec.reason}
