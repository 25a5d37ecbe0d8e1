-- Unlike the conditions, the phase tells whether the policy waits for a person.
local health = {Healthy = "Healthy", Progressing = "Progressing", Paused = "Suspended", Degraded = "Degraded"}
local status = obj.status or {}
if obj.spec.change ~= nil and obj.spec.change ~= status.change then
    return {status = "Progressing", message = "the operator has not seen change " .. obj.spec.change .. " yet, or a source has another one in its annotation fleetreload.dev/change"}
end
if status.phase == nil or status.observedGeneration ~= obj.metadata.generation then
    return {status = "Progressing", message = "the operator has not looked at it yet"}
end

-- A policy that needs a restart is Paused. It stays Ready unless its user has asked for reloads, and then holds no sync.
local phase = status.phase
for _, condition in ipairs(status.conditions or {}) do
    if condition.type == "Ready" and condition.status == "True" and condition.reason == "RestartNeeded" then
        phase = "Healthy"
    end
end

-- A pause that is not in Git leaves the Application Synced. Nobody would see it until it holds the next commit.
if phase == "Healthy" and obj.spec.paused then
    return {status = "Suspended", message = "the policy is paused: the next edit will wait"}
end
return {status = health[phase] or "Progressing", message = status.message}
