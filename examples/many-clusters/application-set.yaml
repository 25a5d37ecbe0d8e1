# Argo CD knows the clusters as staging, eu and us. Its ApplicationSet controller needs the flag --enable-progressive-syncs.
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: { name: shop, namespace: argocd }
spec:
  generators: [{ list: { elements: [{ cluster: staging, step: first }, { cluster: eu, step: rest }, { cluster: us, step: rest }] } }]
  strategy:
    type: RollingSync
    rollingSync:
      steps:
        - matchExpressions: [{ key: step, operator: In, values: [first] }]
        - matchExpressions: [{ key: step, operator: In, values: [rest] }]
  template:
    metadata: { name: "shop-{{cluster}}", labels: { step: "{{step}}" } }
    spec:
      project: default
      source: { repoURL: https://git.example.com/shop.git, targetRevision: main, path: . }
      destination: { name: "{{cluster}}", namespace: shop }
      syncPolicy: { automated: { prune: true } } # the steps start each sync, and take only `prune` from here
