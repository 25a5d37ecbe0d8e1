return request("Resume", "resumed in Argo CD")
