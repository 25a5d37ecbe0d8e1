return request("Pause", "paused in Argo CD")
