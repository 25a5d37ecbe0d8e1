# All components of Argo CD share one image. Those that read ConfigMaps through the API have
# profiles of their own, which match by command and are sorted before this one.
name: argocd
images: [argocd]
commands: [argocd-repo-server]
trustPaths: [/app/config/ssh, /app/config/tls, /app/config/gpg/source]
