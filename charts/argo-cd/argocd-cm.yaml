# Made by hack/generate/charts.ts from the scripts beside it: change those.
data:
  resource.customizations.health.fleetreload.dev_ExternalConfig: |
    -- Argo CD does not read the condition Ready of a kind without a script.
    for _, condition in ipairs((obj.status or {}).conditions or {}) do
        if condition.type == "Ready" and condition.observedGeneration == obj.metadata.generation then
            if condition.status == "True" then return {status = "Healthy", message = condition.message} end
            return {status = "Degraded", message = condition.message}
        end
    end
    return {status = "Progressing", message = "the controller has not copied it yet"}
  resource.customizations.health.fleetreload.dev_Reload: |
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
  resource.customizations.health.fleetreload.dev_ReloadPolicy: |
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
  resource.customizations.health.fleetreload.dev_ReloadRequest: |
    for _, condition in ipairs((obj.status or {}).conditions or {}) do
        if condition.type == "Accepted" then
            if condition.status == "True" then return {status = "Healthy", message = "accepted"} end
            return {status = "Degraded", message = "refused: " .. condition.message}
        end
    end
    return {status = "Progressing", message = "waiting for the operator"}
  resource.customizations.actions.fleetreload.dev_Reload: |
    discovery.lua: |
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
    definitions:
      - name: abort
        action.lua: |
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

          return request("Abort", "aborted in Argo CD")
      - name: approve
        action.lua: |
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

          local wave = tonumber(param("wave") or "")
          if wave == nil then error("specify the wave to approve, such as 2. The policy shows which wave is waiting", 0) end
          return request("Approve", "approved in Argo CD", wave)
      - name: pause
        action.lua: |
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

          return request("Pause", "paused in Argo CD")
      - name: promote
        action.lua: |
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

          -- Some clients send no parameters. A missing wave must not send the edit to all pods.
          local wave = param("wave")
          if wave == "all" then return request("Promote", "promoted in Argo CD") end
          wave = tonumber(wave or "")
          if wave == nil then error("the wave must be a number, such as 2, or the word all", 0) end
          return request("Promote", "promoted in Argo CD", wave)
      - name: resume
        action.lua: |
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

          return request("Resume", "resumed in Argo CD")
      - name: retry
        action.lua: |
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

          return request("Retry", "retried in Argo CD")
  resource.customizations.actions.fleetreload.dev_ReloadPolicy: |
    discovery.lua: |
      -- These set spec.paused. Self-heal takes that back only if Git has the field. To pause one rollout, pause its Reload.
      local isPaused = obj.spec.paused == true
      return {
          pause = {disabled = isPaused, iconClass = "fa fa-fw fa-pause-circle", displayName = "Pause all rollouts"},
          resume = {disabled = not isPaused, iconClass = "fa fa-fw fa-play-circle", displayName = "Resume rollouts"},
      }
    definitions:
      - name: pause
        action.lua: |
          obj.spec.paused = true
          return obj
      - name: resume
        action.lua: |
          obj.spec.paused = false
          return obj
