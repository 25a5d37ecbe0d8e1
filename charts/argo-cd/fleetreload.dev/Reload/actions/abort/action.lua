return request("Abort", "aborted in Argo CD")
