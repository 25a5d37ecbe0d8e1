-- Some clients send no parameters. A missing wave must not send the edit to all pods.
local wave = param("wave")
if wave == "all" then return request("Promote", "promoted in Argo CD") end
wave = tonumber(wave or "")
if wave == nil then error("the wave must be a number, such as 2, or the word all", 0) end
return request("Promote", "promoted in Argo CD", wave)
