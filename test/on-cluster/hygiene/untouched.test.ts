/**
 * Runs after all other e2e tests, and checks that we made no undocumented writes to users' objects.
 *
 * The evidence is `metadata.managedFields`, in which the API server records which client wrote each
 * field.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GENERATED_LABEL } from '../../../lib/workloads/pod-marks.ts';
import { kubectl } from '../../support/kubectl.ts';
import { type Managed, type Manager, managedBefore, managedIn } from '../../support/managers.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { storiesOf } from '../../support/story.ts';

const WAVES = '[{ upTo: 100%, bake: 0s }]';

const story = storiesOf(
  nodeKind({ replicas: 1, waves: WAVES, maxUnavailable: 1, reloadMs: 0, source: 'Secret' }),
);

story("a good and a bad rollout leave the user's objects untouched", async (testApp) => {
  assert.equal((await testApp.rollOut(appConfig('v2'))).status?.outcome, 'Succeeded');
  assert.equal(
    (await testApp.rollOut(appConfig('v3', { refuse: 'no' }))).status?.outcome,
    'RolledBack',
  );
  const all = await managedIn(testApp.namespace);
  const kinds = new Set(all.filter((it) => !isOurs(it)).map(({ kind }) => kind));
  for (const kind of [
    'ConfigMap',
    'Secret',
    'Deployment',
    'ReplicaSet',
    'Pod',
    'Namespace',
    'ReloadPolicy',
  ])
    assert.ok(kinds.has(kind), kind);
  assert.ok(all.some(isOurs));
  assert.deepEqual(findUndocumentedWrites(all), []);
});

test("all earlier stories left the user's objects untouched", () => {
  assert.deepEqual(findUndocumentedWrites(managedBefore()), []);
});

story(
  'the check detects a write by our field managers to a source or a Namespace',
  async ({ namespace }) => {
    const write = ['--overwrite', '-n', namespace, '--field-manager'];
    await kubectl([
      'annotate',
      'secret',
      'web-config',
      ...write,
      'fleet-reload',
      'example.com/a=b',
    ]);
    await kubectl([
      'annotate',
      'namespace',
      namespace,
      ...write,
      'kubectl-reload',
      'fleetreload.dev/freeze=no',
    ]);
    assert.deepEqual(findUndocumentedWrites(await managedIn(namespace)), [
      `Secret ${namespace}/web-config: fleet-reload`,
    ]);
    await kubectl([
      'annotate',
      'namespace',
      namespace,
      ...write,
      'kubectl-reload',
      'example.com/a=b',
    ]);
    assert.deepEqual(findUndocumentedWrites(await managedIn(namespace)).toSorted(), [
      `Namespace ${namespace}: kubectl-reload`,
      `Secret ${namespace}/web-config: fleet-reload`,
    ]);
    // Remove the planted writes, or the next run of this file would report them.
    await kubectl(['annotate', 'secret', 'web-config', '-n', namespace, 'example.com/a-']);
    await kubectl([
      'annotate',
      'namespace',
      namespace,
      'example.com/a-',
      'fleetreload.dev/freeze-',
    ]);
  },
);

/** The operator, and `kubectl reload`. */
const OUR_MANAGERS = /^(fleet|kubectl)-reload/;
/**
 * The kinds that the operator creates. Its copies and generated policies are recognized by a label.
 */
const OUR_KINDS = ['Reload', 'LogKey', 'Event', 'Lease', 'Job'];

function isOurs({ kind, metadata: { name, labels = {} } }: Managed): boolean {
  return (
    OUR_KINDS.includes(kind) ||
    'fleetreload.dev/copy' in labels ||
    GENERATED_LABEL in labels ||
    (kind === 'RoleBinding' && /^fleet-reload-(external-)?protected$/.test(name)) ||
    (kind === 'ConfigMap' && name === 'fleetreload-ca')
  );
}

function findUndocumentedWrites(all: readonly Managed[]): readonly string[] {
  return all
    .filter((it) => !isOurs(it))
    .flatMap((it) =>
      (it.metadata.managedFields ?? [])
        .filter((by) => OUR_MANAGERS.test(by.manager) && !isDocumented(it.kind, by))
        .map(
          ({ manager }) =>
            `${it.kind} ${[it.metadata.namespace, it.metadata.name].filter(Boolean).join('/')}: ${manager}`,
        ),
    );
}

/**
 * The documented writes: the status of a policy or a request, detaching or marking a pod,
 * bounding a ReplicaSet, and a freeze through the plugin.
 */
function isDocumented(kind: string, { manager, subresource, fieldsV1 = {} }: Manager): boolean {
  if (kind === 'ReloadPolicy') return subresource === 'status';
  // The plugin creates requests, and the operator only answers them.
  if (kind === 'ReloadRequest') return manager === 'kubectl-reload' || subresource === 'status';
  if (kind === 'Pod')
    return (
      manager === 'fleet-reload' &&
      leavesOf(fieldsV1).every((leaf) => POD_FIELDS.some((field) => field.test(leaf)))
    );
  if (kind === 'ReplicaSet') return leavesOf(fieldsV1).every((leaf) => BOUND_FIELDS.test(leaf));
  return (
    kind === 'Namespace' &&
    manager === 'kubectl-reload' &&
    leavesOf(fieldsV1).every((leaf) => FREEZE_FIELDS.includes(leaf))
  );
}

/** The second entry is the annotations map itself, if the freeze created it. */
const FREEZE_FIELDS = [
  'f:metadata f:annotations f:fleetreload.dev/freeze',
  'f:metadata f:annotations .',
];

/** What docs/reference/rights.md lets the operator change in a pod. */
const POD_FIELDS = [
  /^f:metadata f:labels f:pod-template-hash$/,
  /^f:metadata f:annotations (\.|f:cluster-autoscaler\.kubernetes\.io\/safe-to-evict)$/,
  /^f:metadata f:annotations f:fleetreload\.dev\/refused-generation$/,
  /^f:metadata f:ownerReferences /,
];

/** What the operator and the webhook change in the ReplicaSets of a release. */
const BOUND_FIELDS =
  /^f:spec f:replicas$|^f:metadata f:labels f:fleetreload\.dev\/bound$|^f:metadata f:annotations f:\S+\/(desired|max)-replicas$/;

/** Flattens a `fieldsV1` tree into paths, such as `f:spec f:replicas`. */
function leavesOf(fields: object): readonly string[] {
  return Object.entries(fields).flatMap(([name, below]: [string, object]) => {
    const leaves = leavesOf(below);
    return leaves.length === 0 ? [name] : leaves.map((leaf) => `${name} ${leaf}`);
  });
}
