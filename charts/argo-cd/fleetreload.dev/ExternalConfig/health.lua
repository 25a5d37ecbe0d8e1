-- Argo CD does not read the condition Ready of a kind without a script.
for _, condition in ipairs((obj.status or {}).conditions or {}) do
    if condition.type == "Ready" and condition.observedGeneration == obj.metadata.generation then
        if condition.status == "True" then return {status = "Healthy", message = condition.message} end
        return {status = "Degraded", message = condition.message}
    end
end
return {status = "Progressing", message = "the controller has not copied it yet"}
