/** Generates the reference page of our labels and annotations. A test compares it with the code. */

import { writeFileSync } from 'node:fs';

export const LABELS_PAGE = new URL('../../docs/reference/labels.md', import.meta.url);

/** The key is a name without `fleetreload.dev/`. */
type Entries = Record<string, readonly [where: string, meaning: string]>;

const SET_BY_USERS: Entries = {
  'binding-class': [
    'label of a Namespace',
    'Names the ReloadClass that all policies there must follow.',
  ],
  'can-run-twice': [
    'annotation of a Deployment',
    'With `true`, the old pod of [a single replica](release-cases.md#one-replica) serves until the change has passed.',
  ],
  change: [
    'annotation of a source',
    "Names the content, for example by its commit. It repeats a policy's [`spec.change`](reloadpolicy.md#spec.change), or joins the edits of a [fleet](../guides/fleets.md#the-rules).",
  ],
  class: [
    'annotation of a workload or Namespace',
    "Names the ReloadClass of a generated policy. The workload's annotation wins.",
  ],
  delivery: [
    'annotation of a workload or Namespace',
    'Chooses [how edits arrive](../guides/protect.md#choose-it-yourself), such as `Auto`, `Watch` or `Restart, flags=Watch`. A Namespace can only have `Auto`.',
  ],
  fleet: ['label of a Namespace', 'Names the ReloadClass of its [fleet](../guides/fleets.md).'],
  freeze: [
    'annotation of a Namespace',
    "Holds its rollouts. The value is the reason. On the operator's Namespace, it freezes the cluster.",
  ],
  inject: ['label of a pod', 'With `false`, the pod gets neither a sidecar nor a pin.'],
  off: [
    'label of a Namespace',
    '[Switches Fleet Reload off](../operations/leaving.md#off-and-on). The value is `true`, or `cluster` after `kubectl reload off -A`.',
  ],
  profile: [
    'annotation of a workload',
    'Names the [profile](../guides/protect.md#profiles) of its first container, such as `traefik`.',
  ],
  protect: [
    'label of a Namespace; annotation of a workload',
    '[The label](../guides/protect.md#the-label) is `true` for generated policies, or `manual` for written ones only. The annotation `false` excludes a workload.',
  ],
  'run-as-user': [
    'annotation of a pod',
    "Sets [the sidecar's user](sidecar.md#which-user-the-sidecar-runs-as), such as `101` or `101:101`.",
  ],
  'send-to': [
    'annotation of a Secret or ServiceAccount',
    'Lists the origins that [may receive its credentials](../guides/external-config.md#allow-a-login), separated by commas.',
  ],
  'share-processes': [
    'annotation of a pod',
    "With `true`, its containers may see each other's processes, so that the sidecar can send a signal. Set it on the pod template, not on the workload.",
  ],
  'restart-on-stable': [
    'annotation of a workload',
    'Names the template of [a held restart](../guides/pipelines.md#if-a-release-fails), whose pods then start with the last good config.',
  ],
  stage: [
    'label of a Namespace',
    'Orders a fleet by a whole number. Lower stages go first, and a namespace without a stage goes last.',
  ],
  urgent: [
    'annotation of a source',
    'A new value lets one edit [skip its bakes](../guides/rollouts.md#urgent-edits). The value is the reason. An urgent Secret has no rollback.',
  ],
};

const READ_BY_USERS: Entries = {
  'changed-by': [
    "annotation of an ExternalConfig's target",
    'Names the author of the change on the server.',
  ],
  copy: [
    'label of a ConfigMap or Secret',
    "Marks the operator's copies. Include those of ConfigMaps in backups. Those of Secrets are excluded.",
  ],
  generated: [
    'label of a ReloadPolicy',
    "Marks a generated policy. The value is the policy's name.",
  ],
  'left-out': ['annotation of a pod', 'Says why the pod got no sidecar. The wording can change.'],
  revision: [
    "annotation of a pinned pod or a gate's Job",
    'Names the revision that the pod was created with, or that the Job checks.',
  ],
  unpinnable: [
    'annotation of a pod',
    'Says why the pod could not be pinned. The wording can change.',
  ],
  version: ["annotation of an ExternalConfig's target", "Has the server's version of the content."],
};

const INTERNAL: Entries = {
  absent: [
    'annotation of `<source>-stable`',
    'Marks an empty object that reserves the name while the source does not exist.',
  ],
  bound: ['label of a ReplicaSet', 'Has a floor or cap on its size, which the webhook enforces.'],
  'copied-for': [
    "annotation of an ExternalConfig's target",
    'Names the ExternalConfig, which takes the object back after a restore from a backup.',
  ],
  'digest-key': ['annotation of a copy', 'Has the fingerprint of the key of its digest.'],
  leader: ["label of the operator's pod", 'Lets a Service select the leader.'],
  'live-secret': [
    'annotation of a pinned pod',
    'Marks a pod that reads a Secret live: `true` if the pinned value was revoked, or if the stable version of any source was lost, and `unwatched` if no leader answered, another source was missing, or the pod was restored.',
  ],
  'made-for': ['annotation of a Job', 'Identifies the content and template that the Job checks.'],
  'next-ca-since': ["annotation of our CA's Secret", 'Says when the next CA was created.'],
  'pinned-secrets': [
    'annotation of a pinned pod',
    'Names its pinned Secrets, which the pod reads directly after a restore from a backup.',
  ],
  policy: ['label of a Job or `<source>-stable`', 'Names the policy that it belongs to.'],
  'chart-spec': [
    'annotation of the ReloadClass `default`',
    'The Helm value `defaultClass.spec` as it was last written. An upgrade writes only the difference.',
  ],
  'workload-uid': [
    'annotation of a generated policy',
    'Takes the place of its owner reference while [Argo CD counts it](../guides/gitops.md#set-up-argo-cd).',
  ],
  probe: ['label of a Lease in a dry run', 'Tests whether the API server reaches the webhook.'],
  record: [
    'annotation of `<source>-stable`',
    'Records whether the live content was kept from the pods, for a restore from a backup.',
  ],
  refused: ['label that no object has', 'Lets a policy with a refused spec select no pod.'],
  'refused-generation': [
    "annotation of a StatefulSet's or DaemonSet's pod",
    "Names the workload's generation whose template was refused.",
  ],
  signature: [
    'annotation of `<source>-stable`',
    'Reveals objects that were edited, or only partly written.',
  ],
  slot: ['annotation of a pinned pod', "Has the leader's permission to start on a revision."],
  source: ['annotation of a copy', 'Names the source that was copied.'],
  try: ['annotation of a preflight Job', "Has the random suffix of the Job's copies."],
  'woken-at': [
    "annotation of a StatefulSet's or DaemonSet's pod",
    "Changes the pod, which ends its controller's backoff.",
  ],
};

export function labelsPage(): string {
  return `# Labels and annotations

*Generated by \`make generate\`. To change it, edit \`hack/generate/labels-page.ts\`.*

This page lists all labels and annotations that Fleet Reload defines. The public ones are part of the API \`v1alpha1\`. A *source* is a ConfigMap or Secret that a policy watches.

## Public: you set them

Set those of a pod in its workload's pod template. For [other owners](delivery-cases.md#other-owners), a workload's annotations go on the pods.

${renderTable(SET_BY_USERS)}

## Public: you read them

Fleet Reload sets these. You can use them in scripts.

${renderTable(READ_BY_USERS)}

## Internal

These can change in any version. Do not set or remove them, unless our documentation tells you to.

${renderTable(INTERNAL)}
`;
}

function renderTable(entries: Entries): string {
  const rows = Object.entries(entries).map(
    ([name, [where, meaning]]) => `| \`fleetreload.dev/${name}\` | ${where} | ${meaning} |`,
  );
  return ['| name | where | meaning |', '|---|---|---|', ...rows].join('\n');
}

if (import.meta.main) writeFileSync(LABELS_PAGE, labelsPage());
