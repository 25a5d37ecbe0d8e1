# Fleet Reload without Helm. Apply the CRDs first, and then this folder with `kubectl apply -k`.
# See docs/operations/install.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [install.yaml]

configMapGenerator:
  - name: images
    literals:
      # Set both image names here. `make images REGISTRY=…` prints them.
      - operator=localhost/fleet-reload-operator:dev
      - sidecar=localhost/fleet-reload-sidecar:dev
    # This ConfigMap is not created in the cluster.
    options: { annotations: { config.kubernetes.io/local-config: "true" } }

# The field `images` of kustomize cannot set the sidecar's image, which is an argument of the webhook.
replacements:
  - source: { kind: ConfigMap, name: images, fieldPath: data.operator }
    targets:
      - select: { kind: Deployment }
        fieldPaths: [spec.template.spec.containers.0.image]
  - source: { kind: ConfigMap, name: images, fieldPath: data.sidecar }
    targets:
      - select: { kind: Deployment, name: fleet-reload-webhook }
        fieldPaths: ["spec.template.spec.containers.0.args.[=--sidecar-image]"]
        options: { delimiter: "=", index: 1 }
