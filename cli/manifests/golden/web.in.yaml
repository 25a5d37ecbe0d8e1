# My web. Odd on purpose: documents that do not change stay, byte for byte.
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata: { name: web, namespace: shop }
spec:
  sources: [{ configMap: { name: web-config } }]
  targets: { selector: { matchLabels: { app: web } } }
  handle: { signal: { container: nginx, process: nginx } }
---
apiVersion: apps/v1
kind: Deployment
metadata:   {name: web,    namespace: shop}   # odd spaces
spec:
  replicas: 0x2
  selector: { matchLabels: &l { app: web } }
  template:
    metadata:
      labels: *l
      annotations: {fleetreload.dev/share-processes: 'true'}
    spec:
      securityContext:
        runAsUser:   101  # nginx
      # the app
      containers:
      # first
      - name: "nginx"
        image: nginx   # any

        volumeMounts: &m
        - name: conf     # read here
          mountPath: /etc/nginx/conf.d

        # after the mounts
      - name: log
        image: 'log'
        volumeMounts: *m

      volumes:
      # config
      - name: conf
        configMap:
          name: web-config # the live one
      # tmp
      - {name: tmp, emptyDir: {}}

      # end of spec
# end of the Deployment
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: { selector: { app: web }, ports: [ { port: 80 } ] }
