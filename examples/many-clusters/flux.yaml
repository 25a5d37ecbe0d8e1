# The Secrets staging, eu and us each have a kubeconfig in the key `value`.
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: { name: shop, namespace: flux-system }
spec: { url: https://git.example.com/shop.git, ref: { branch: main }, interval: 1m }
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: { name: shop-staging, namespace: flux-system }
spec:
  kubeConfig: { secretRef: { name: staging } }
  sourceRef: { kind: GitRepository, name: shop }
  targetNamespace: shop
  interval: 10m
  prune: true
  wait: true
  timeout: 30m
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: { name: shop-eu, namespace: flux-system }
spec:
  dependsOn: [{ name: shop-staging }]
  kubeConfig: { secretRef: { name: eu } }
  sourceRef: { kind: GitRepository, name: shop }
  targetNamespace: shop
  interval: 10m
  prune: true
  wait: true
  timeout: 30m
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: { name: shop-us, namespace: flux-system }
spec:
  dependsOn: [{ name: shop-staging }]
  kubeConfig: { secretRef: { name: us } }
  sourceRef: { kind: GitRepository, name: shop }
  targetNamespace: shop
  interval: 10m
  prune: true
  wait: true
  timeout: 30m
