apiVersion: v1
kind: ConfigMap
metadata:
  name: flags
  namespace: example-flag
data:
  flags.yaml: |
    flags:
      checkout:
        state: ENABLED
        variants: { classic: classic, one-page: one-page, express: express }
        defaultVariant: classic
