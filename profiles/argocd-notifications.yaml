name: argocd-notifications
commands: [argocd-notifications]
trustPaths: [/app/config/tls]
apiConfigMaps: [argocd-notifications-cm]
