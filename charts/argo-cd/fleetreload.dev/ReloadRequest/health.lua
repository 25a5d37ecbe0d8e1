for _, condition in ipairs((obj.status or {}).conditions or {}) do
    if condition.type == "Accepted" then
        if condition.status == "True" then return {status = "Healthy", message = "accepted"} end
        return {status = "Degraded", message = "refused: " .. condition.message}
    end
end
return {status = "Progressing", message = "waiting for the operator"}
