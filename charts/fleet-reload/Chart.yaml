apiVersion: v2
name: fleet-reload
description: An edit to a ConfigMap or Secret reaches running pods in canary waves, proved and revertible
type: application
version: 0.2.0
appVersion: 0.2.0
# The first version in which ValidatingAdmissionPolicy is generally available. Native sidecars have been enabled by default since 1.29.
kubeVersion: ">=1.30.0-0"
keywords: [configmap, secret, reload, canary, rollout]
# Artifact Hub reads the licence from the file LICENSE, which `make release` puts into the chart.
annotations:
  artifacthub.io/category: integration-delivery
  artifacthub.io/operator: "true"
  artifacthub.io/operatorCapabilities: Seamless Upgrades
  artifacthub.io/crds: |
    - { kind: ReloadPolicy, version: v1alpha1, name: reloadpolicies.fleetreload.dev, displayName: ReloadPolicy, description: How changes reach the pods of a workload. }
    - { kind: ReloadClass, version: v1alpha1, name: reloadclasses.fleetreload.dev, displayName: ReloadClass, description: Waves and gates that many policies share. }
    - { kind: Reload, version: v1alpha1, name: reloads.fleetreload.dev, displayName: Reload, description: The record of one rollout. }
    - { kind: ReloadRequest, version: v1alpha1, name: reloadrequests.fleetreload.dev, displayName: ReloadRequest, description: A request to control or undo a rollout. }
    - { kind: ExternalConfig, version: v1alpha1, name: externalconfigs.fleetreload.dev, displayName: ExternalConfig, description: Copies config from a server into a ConfigMap or Secret. }
  artifacthub.io/crdsExamples: |
    - apiVersion: fleetreload.dev/v1alpha1
      kind: ReloadPolicy
      metadata: { name: web }
      spec:
        targets: { workload: { kind: Deployment, name: web } }
        className: default
