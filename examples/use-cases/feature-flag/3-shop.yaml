apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
  namespace: example-flag
spec:
  replicas: 5
  selector: { matchLabels: { app: shop } }
  template:
    metadata: { labels: { app: shop } }
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: { runAsUser: 1000 }
      containers:
        - name: shop
          image: localhost/partner-openfeature:1 # on your own cluster: python, with openfeature-provider-flagd
          command: [python3, /srv/shop.py]
          env:
            - { name: FLAGD_RESOLVER, value: file }
            - { name: FLAGD_OFFLINE_FLAG_SOURCE_PATH, value: /etc/flags/flags.yaml }
          resources: { requests: { cpu: 50m, memory: 64Mi } }
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 }
          volumeMounts:
            - { name: flags, mountPath: /etc/flags }
            - { name: code, mountPath: /srv }
      volumes:
        - { name: flags, configMap: { name: flags } }
        - { name: code, configMap: { name: shop-code } }
