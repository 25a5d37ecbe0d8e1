# Made by hack/generate/charts.ts from the scripts beside it: change those.
data:
  resource.customizations.health.fleetreload.dev_Reload: |
    -- The record of one rollout, or a person's request for one. What was aborted, or went back, stays Degraded: it did not arrive.
    local health = {Succeeded = "Healthy", Superseded = "Healthy", RolledBack = "Degraded", RollbackFailed = "Degraded", Aborted = "Degraded"}
    local status = obj.status or {}
    if status.outcome ~= nil then
        return {status = health[status.outcome] or "Unknown", message = status.message}
    end

    for _, entry in ipairs(status.actions or {}) do
        if entry.action == "pause" and entry.refused == nil and obj.spec.pause ~= nil then
            return {status = "Suspended", message = "paused by " .. entry.by .. (entry.reason and ": " .. entry.reason or "")}
        end
    end
    if (status.awaitsApproval or 0) > 0 then
        return {status = "Suspended", message = "wave " .. status.awaitsApproval .. " waits for approval"}
    end
    return {status = "Progressing", message = obj.spec.reason}
  resource.customizations.actions.fleetreload.dev_Reload: |
    discovery.lua: |
      -- A running rollout takes actions, and one that did not succeed takes retry. A person's request takes no action.
      local outcome = obj.status ~= nil and obj.status.outcome or nil
      local isRollout = obj.spec.rollout ~= nil
      local runs = isRollout and outcome == nil
      local isPaused = obj.spec.pause ~= nil
      -- Each table is its own: one that is there twice is refused as nested in itself.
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
              disabled = not isRollout or outcome == "Succeeded",
              params = ask("reason"),
              iconClass = "fa fa-fw fa-redo",
              displayName = "Retry what failed",
          },
      }
    definitions:
      - name: abort
        action.lua: |
          local reason = (actionParams or {})["reason"]
          if reason == nil or reason == "" then reason = "aborted in Argo CD" end
          -- Not an empty table: Lua has one for {} and [] alike.
          obj.spec.abort = {reason = reason}
          return obj
      - name: approve
        action.lua: |
          local given = actionParams or {}
          local wave = tonumber(given["wave"])
          if wave == nil then error("say which wave may open, such as 2: its policy says which one waits for approval", 0) end

          local reason = given["reason"]
          if reason == nil or reason == "" then reason = "approved in Argo CD" end
          -- The operator handles an action once. To repeat the action, its reason must change.
          local last = obj.spec.approve
          if last ~= nil and last.wave == wave and last.reason == reason then reason = reason .. ", again" end
          obj.spec.approve = {wave = wave, reason = reason}
          return obj
      - name: pause
        action.lua: |
          local reason = (actionParams or {})["reason"]
          if reason == nil or reason == "" then reason = "paused in Argo CD" end
          -- Not an empty table: Lua has one for {} and [] alike.
          obj.spec.pause = {reason = reason}
          return obj
      - name: promote
        action.lua: |
          local given = actionParams or {}
          local wave = given["wave"]
          if wave == "" then wave = nil end
          if wave ~= nil then
              wave = tonumber(wave)
              if wave == nil then error("a wave is a number, such as 2; without one, all of them open", 0) end
          end

          local reason = given["reason"]
          if reason == nil or reason == "" then reason = "promoted in Argo CD" end
          -- The operator handles an action once. To repeat the action, its reason must change.
          local last = obj.spec.promote
          if last ~= nil and last.wave == wave and last.reason == reason then reason = reason .. ", again" end
          obj.spec.promote = {wave = wave, reason = reason}
          return obj
      - name: resume
        action.lua: |
          obj.spec.pause = nil
          return obj
      - name: retry
        action.lua: |
          local reason = (actionParams or {})["reason"]
          if reason == nil or reason == "" then reason = "retried in Argo CD" end
          -- A retry is heard once. Said again, it needs other words.
          local last = obj.spec.retry
          if last ~= nil and last.reason == reason then reason = reason .. ", again" end
          obj.spec.retry = {reason = reason}
          return obj
  resource.customizations.health.fleetreload.dev_ReloadPolicy: |
    -- The phase is Healthy only while the condition Ready is True. Unlike the conditions, it also tells whether the policy waits for a person.
    local health = {Healthy = "Healthy", Progressing = "Progressing", Paused = "Suspended", Degraded = "Degraded"}
    local status = obj.status or {}
    if obj.spec.change ~= nil and obj.spec.change ~= status.change then
        return {status = "Progressing", message = "the operator has not seen change " .. obj.spec.change .. " yet, or a source has another one in its annotation fleetreload.dev/change"}
    end
    if status.phase == nil or status.observedGeneration ~= obj.metadata.generation then
        return {status = "Progressing", message = "the operator has not looked at it yet"}
    end

    -- A pause that is not in Git leaves the Application Synced. Nobody would see it until it holds the next commit.
    if status.phase == "Healthy" and obj.spec.paused then
        return {status = "Suspended", message = "the policy is paused: the next edit will wait"}
    end
    return {status = health[status.phase] or "Progressing", message = status.message}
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
