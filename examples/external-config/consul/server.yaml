# A Consul for this test: in memory, with ACLs, and with a token that is no secret.
apiVersion: v1
kind: Namespace
metadata:
  name: from-consul
  labels: { fleetreload.dev/protect: manual }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: consul
  namespace: from-consul
spec:
  selector: { matchLabels: { app: consul } }
  template:
    metadata: { labels: { app: consul } }
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      containers:
        - name: consul
          image: localhost/partner-consul:1 # on your own cluster: hashicorp/consul
          args:
            - agent
            - -dev
            - -client=0.0.0.0
            - -hcl=acl { enabled=true default_policy="deny" tokens { initial_management="example" } }
          env:
            - { name: CONSUL_HTTP_TOKEN, value: example }
          readinessProbe: { exec: { command: [consul, acl, token, read, -self] }, periodSeconds: 2, timeoutSeconds: 10 }
---
apiVersion: v1
kind: Service
metadata:
  name: consul
  namespace: from-consul
spec:
  selector: { app: consul }
  ports: [{ port: 8500 }]
