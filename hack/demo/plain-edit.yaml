apiVersion: v1
kind: ConfigMap
metadata: { name: plain-config, namespace: shop }
data: { version: v2 }
