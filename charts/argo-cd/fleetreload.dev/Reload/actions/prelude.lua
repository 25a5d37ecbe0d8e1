-- Returns a parameter of the action, or nil if the user left it empty.
local function param(name)
    local value = (actionParams or {})[name]
    if value ~= "" then return value end
    return nil
end

-- Tells Argo CD to create a ReloadRequest for this rollout.
local function request(action, defaultReason, wave)
    local resource = {
        apiVersion = obj.apiVersion,
        kind = "ReloadRequest",
        metadata = {
            generateName = obj.metadata.name .. "-",
            namespace = obj.metadata.namespace,
            ownerReferences = {{apiVersion = obj.apiVersion, kind = obj.kind, name = obj.metadata.name, uid = obj.metadata.uid}},
        },
        spec = {policy = obj.spec.policy, rollout = obj.spec.rollout, action = action, wave = wave, reason = param("reason") or defaultReason},
    }
    return {{operation = "create", resource = resource}}
end

