local wave = tonumber(param("wave") or "")
if wave == nil then error("specify the wave to approve, such as 2. The policy shows which wave is waiting", 0) end
return request("Approve", "approved in Argo CD", wave)
