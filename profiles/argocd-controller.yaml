name: argocd-controller
commands: [argocd-application-controller, argocd-applicationset-controller, argocd-dex]
trustPaths: [/app/config/ssh, /app/config/tls, /app/config/gpg/source]
apiConfigMaps: [argocd-cm]
