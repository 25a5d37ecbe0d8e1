name: argocd-server
commands: [argocd-server]
trustPaths: [/app/config/ssh, /app/config/tls]
apiConfigMaps: [argocd-cm, argocd-rbac-cm]
