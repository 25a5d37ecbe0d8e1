return request("Retry", "retried in Argo CD")
