/**
 * After a failed rollout, the plugin advises how to revert the change. The advice depends on the
 * tool that made the change, which is the `manager` in the object's managedFields.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { adviseRevert } from './advise-revert.ts';
import { findServingRevision, helmRevisionAt, listEdits, readChange } from './last-edit.ts';

for (const [manager, workload, command] of [
  ['helm', 'deployment/web', 'helm rollback store -n shop REVISION'],
  ['helm-controller', 'deployment/web', 'git revert COMMIT'],
  ['kustomize-controller', undefined, 'git revert COMMIT'],
  ['argocd-controller', undefined, 'git revert COMMIT'],
  ['kubectl-set', 'deployment/web', 'kubectl rollout undo deployment/web -n shop'],
  ['kubectl-edit', undefined, 'kubectl reload diff web -n shop'],
] as const)
  test(`after a change by ${manager} in a Helm release, the advice is ${command}`, () => {
    const change = { namespace: 'shop', policy: 'web', helmRelease: 'store', manager, workload };
    assert.equal(adviseRevert(change).split(': ')[1], command);
  });

test('a value that a controller wrote is reverted at its origin', () => {
  const change = { namespace: 'shop', policy: 'web', helmRelease: undefined, workload: undefined };
  assert.match(adviseRevert({ ...change, manager: 'external-secrets' }), /where external-secrets/);
});

test('the last edit has the release of its own object, and a restart is not an edit', () => {
  const written = (release: string, manager: string, time: string) => ({
    metadata: {
      annotations: { 'meta.helm.sh/release-name': release },
      managedFields: [{ manager, time, fieldsV1: { 'f:spec': { 'f:template': {} } } }],
    },
  });
  const edits = listEdits([
    written('postgres', 'helm', '09:00'),
    written('store', 'kubectl-rollout', '10:05'),
    written('store', 'helm', '10:00'),
  ]);
  assert.partialDeepStrictEqual(edits.at(-1), { manager: 'helm', helmRelease: 'store' });
});

test('an annotation that is no name of a release reaches no command', () => {
  const annotations = { 'meta.helm.sh/release-name': 'store; touch x #' };
  const managedFields = [{ manager: 'helm', fieldsV1: { 'f:data': {} } }];
  const [edit] = listEdits([{ metadata: { annotations, managedFields } }]);
  assert.deepEqual([edit?.manager, edit?.helmRelease], ['helm', undefined]);
});

test('a template that came with an edit is undone after the edit is reverted', () => {
  const advice = adviseRevert({
    namespace: 'shop',
    policy: 'web',
    manager: 'kubectl-set',
    helmRelease: undefined,
    workload: 'deployment/web',
    hasEdit: true,
  });
  assert.match(advice, /^revert the edit .*reload diff web.* then .*rollout undo deployment\/web/);
});

const HELM_HISTORY = [4, 5, 6].map((number) => ({
  number,
  createdAt: number * 1000,
  status: number === 6 ? 'deployed' : 'superseded',
}));

test('after two bad upgrades, the advice names the Helm revision before both', () => {
  const leftStable = { at: 5200, manager: 'helm' };
  const servingRevision = findServingRevision(HELM_HISTORY, { memory: { leftStable } });
  const change = { namespace: 'shop', policy: 'web', helmRelease: 'store', workload: undefined };
  assert.equal(
    adviseRevert({ ...change, manager: 'helm', servingRevision }),
    'go back to Helm revision 4, the last stable one: helm rollback store -n shop 4',
  );
});

for (const [leftStable, history, serving, why] of [
  [{ at: 5200, manager: 'kubectl-edit' }, HELM_HISTORY, 5, 'the first bad edit was by hand'],
  [{ at: 4200 }, HELM_HISTORY, undefined, 'Helm has pruned revision 3'],
  [{ at: 3_600_000 }, HELM_HISTORY, undefined, 'a template changed long after the last upgrade'],
  [{ at: 3_600_000, manager: 'helm' }, HELM_HISTORY, undefined, 'another release made the edit'],
  [{ at: 3_600_000, manager: 'kubectl-edit' }, HELM_HISTORY, 6, 'a hand edit came an hour later'],
  [undefined, HELM_HISTORY, undefined, 'an older operator has noted no time'],
  [
    { at: 5200 },
    HELM_HISTORY.map((it) => ({ ...it, status: 'failed' })),
    undefined,
    'Helm gave up',
  ],
] as const)
  test(`the serving Helm revision is ${serving ?? 'unknown'}: ${why}`, () => {
    const memory = leftStable === undefined ? {} : { leftStable };
    assert.equal(findServingRevision(history, { memory }), serving);
  });

test('an edit belongs to the Helm revision that began last before it', () => {
  const revisions = [3999, 4000, 5999].map((at) => helmRevisionAt(HELM_HISTORY, at));
  assert.deepEqual(revisions, [undefined, 4, 5]);
});

test('a template that was edited by hand soon after an upgrade leaves that upgrade serving', () => {
  const edits = [{ manager: 'kubectl-set', time: new Date(5100).toISOString(), isTemplate: true }];
  const status = { memory: { leftStable: { at: 5200 } } };
  assert.equal(findServingRevision(HELM_HISTORY, status, edits), 5);
  // The same edit is older than revision 6, so it does not explain a later change.
  assert.equal(
    findServingRevision(HELM_HISTORY, { memory: { leftStable: { at: 6200 } } }, edits),
    5,
  );
});

for (const [annotated, advised] of [
  ['platform', 'platform'],
  ['x; touch y', 'shop'],
])
  test(`a release of the namespace "${annotated}" is rolled back in ${advised}`, async () => {
    const annotations = {
      'meta.helm.sh/release-name': 'store',
      'meta.helm.sh/release-namespace': annotated,
    };
    const managedFields = [{ manager: 'helm', fieldsV1: { 'f:data': {} } }];
    const listed: string[] = [];
    const kube = {
      get: async () => ({ metadata: { annotations, managedFields } }),
      list: async (path: string) => {
        listed.push(path);
        return { items: [] };
      },
    };
    const status = { observedSources: [{ kind: 'ConfigMap', name: 'web' }] };
    const policy = { metadata: { namespace: 'shop', name: 'web' }, spec: { targets: {} }, status };
    const advice = adviseRevert(await readChange(kube as never, policy as never));
    assert.match(advice, new RegExp(`helm rollback store -n ${advised} REVISION$`));
    assert.deepEqual(listed, [`/api/v1/namespaces/${advised}/secrets`]);
  });
