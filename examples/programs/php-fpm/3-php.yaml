# The site, and the nginx in front of it. Usually they are in the images.
apiVersion: v1
kind: ConfigMap
metadata:
  name: php-site
  namespace: program-php-fpm
data:
  index.php: |
    <?php usleep(200000); echo getenv('GREETING'), "\n";
  default.conf: |
    server {
      listen 80;
      location / {
        fastcgi_pass 127.0.0.1:9000;
        fastcgi_param SCRIPT_FILENAME /var/www/html/index.php;
        fastcgi_param SCRIPT_NAME /index.php;
        fastcgi_param REQUEST_METHOD $request_method;
      }
    }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: php
  namespace: program-php-fpm
spec:
  replicas: 3
  selector: { matchLabels: { app: php } }
  template:
    metadata: { labels: { app: php } }
    spec:
      containers:
        - name: php
          image: localhost/official-php-fpm:1 # php:8-fpm
          ports: [{ containerPort: 9000 }]
          readinessProbe: { tcpSocket: { port: 9000 } }
          livenessProbe: { tcpSocket: { port: 9000 } }
          volumeMounts:
            - { name: config, mountPath: /usr/local/etc/php-fpm.d/www.conf, subPath: www.conf }
            - { name: site, mountPath: /var/www/html }
        - name: nginx
          image: localhost/official-nginx:1 # nginx
          ports: [{ containerPort: 80 }]
          readinessProbe: { httpGet: { path: /, port: 80 } }
          volumeMounts:
            - { name: site, mountPath: /etc/nginx/conf.d }
      volumes:
        - { name: config, configMap: { name: php-config } }
        - { name: site, configMap: { name: php-site } }
---
apiVersion: v1
kind: Service
metadata:
  name: php
  namespace: program-php-fpm
spec:
  selector: { app: php }
  ports: [{ port: 80 }]
---
# Sends requests to the Service: see ../client.sh.
apiVersion: v1
kind: Pod
metadata:
  name: client
  namespace: program-php-fpm
spec:
  terminationGracePeriodSeconds: 0
  containers:
    - name: client
      image: localhost/busybox:1 # busybox
      command: [sleep, infinity]
