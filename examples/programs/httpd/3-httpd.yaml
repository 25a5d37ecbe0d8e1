# The site. Usually it is in the image.
apiVersion: v1
kind: ConfigMap
metadata:
  name: httpd-site
  namespace: program-httpd
data: { v1.html: v1, v2.html: v2 }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: httpd
  namespace: program-httpd
spec:
  replicas: 3
  selector: { matchLabels: { app: httpd } }
  template:
    metadata: { labels: { app: httpd } }
    spec:
      containers:
        - name: httpd
          image: localhost/official-httpd:1 # httpd
          ports: [{ containerPort: 80 }]
          readinessProbe: { httpGet: { path: /, port: 80 } }
          livenessProbe: { httpGet: { path: /, port: 80 } }
          volumeMounts:
            - { name: config, mountPath: /usr/local/apache2/conf/httpd.conf, subPath: httpd.conf }
            - { name: site, mountPath: /usr/local/apache2/htdocs }
      volumes:
        - { name: config, configMap: { name: httpd-config } }
        - { name: site, configMap: { name: httpd-site } }
---
apiVersion: v1
kind: Service
metadata:
  name: httpd
  namespace: program-httpd
spec:
  selector: { app: httpd }
  ports: [{ port: 80 }]
---
# Sends requests to the Service: see ../client.sh.
apiVersion: v1
kind: Pod
metadata:
  name: client
  namespace: program-httpd
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: client
      image: localhost/busybox:1 # busybox
      command: [sleep, infinity]
