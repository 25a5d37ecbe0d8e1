local wave = param("wave")
if wave ~= nil then
    wave = tonumber(wave)
    if wave == nil then error("the wave must be a number, such as 2. Leave it empty to promote all waves", 0) end
end
return request("Promote", "promoted in Argo CD", wave)
