#!/bin/bash
# manifests.sh CHART FOLDER: writes the chart with its default values as plain YAML, for people without Helm. HELM names the program.
# The chart renders nothing random and no Secret: the operator creates its own keys.
set -euo pipefail
chart=$1 out=$2 namespace=fleet-reload-system
# Helm must not take these objects for its own, and Argo CD must not run the class as a hook.
render() {
  "${HELM:-helm}" template fleet-reload "$chart" --namespace $namespace "$@" |
    sed -E '/^ *(app.kubernetes.io\/managed-by: Helm$|helm.sh\/(chart|hook[a-z-]*): )/d'
}

{
  cat <<YAML
# Fleet Reload without Helm. The class is a second file, because its CRD must exist first:
#   kubectl apply --server-side -f install.yaml
#   kubectl wait --for=condition=Established crd/reloadclasses.fleetreload.dev
#   kubectl apply --server-side -f default-class.yaml
# Deleting these objects also deletes the CRDs, and with them all policies. Run \`kubectl reload leave --all\` in each namespace first.
apiVersion: v1
kind: Namespace
metadata:
  name: $namespace
  labels: { pod-security.kubernetes.io/enforce: restricted }
YAML
  render --no-hooks
} >"$out/install.yaml"

render --show-only templates/class.yaml | awk 'BEGIN { RS = "---\n" } /\nkind: ReloadClass\n/' | sed -E '/^(#|$)/d' >"$out/default-class.yaml"

cat >"$out/kustomization.yaml" <<YAML
# On a new cluster, apply install.yaml before \`kubectl apply --server-side -k .\`: kubectl cannot create a CRD and its object in one step.
# \`images\` changes only the operator's image. The sidecar's image is the argument --sidecar-image of the Deployment fleet-reload-webhook.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [install.yaml, default-class.yaml]
YAML
