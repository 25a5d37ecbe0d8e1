apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  namespace: example-tls
  labels: &labels { app: web }
spec:
  replicas: 3
  selector: { matchLabels: *labels }
  template:
    metadata:
      labels: { app: web }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      securityContext:
        runAsNonRoot: true
        runAsUser: 101 # the image's own: the sidecar has to be the same user to send its signal
        runAsGroup: 101
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: nginx
          image: localhost/nginx:1
          ports:
            - { name: https, containerPort: 8443 }
          readinessProbe:
            httpGet: { path: /, port: https, scheme: HTTPS }
            periodSeconds: 1
          resources:
            requests: { cpu: 25m, memory: 16Mi }
            limits: { memory: 64Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: config, mountPath: /etc/nginx/conf.d, readOnly: true }
            - { name: cert, mountPath: /etc/nginx/tls, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: config
          configMap: { name: web-config }
        - name: cert
          secret: { secretName: web-cert }
        - name: tmp
          emptyDir: { sizeLimit: 16Mi }
---
# No address of its own: the name is that of all pods.
apiVersion: v1
kind: Service
metadata:
  name: web
  namespace: example-tls
spec:
  clusterIP: None
  selector: { app: web }
  ports:
    - { name: https, port: 8443 }
---
# Looks from within the cluster at what each of them serves.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: client
  namespace: example-tls
spec:
  selector: { matchLabels: { app: client } }
  template:
    metadata: { labels: { app: client } }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 0
      securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: client
          image: localhost/node:24
          command: [node, -e, "setInterval(() => {}, 3600000)"]
          securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: code, mountPath: /srv, readOnly: true }
      volumes:
        - name: code
          configMap: { name: client-code }
