/**
 * Kubernetes has restarted a Deployment while no leader ran. Its pods read a Secret directly. The
 * new leader finds the edit r2 in the ConfigMap, and may adopt it only if the pods have it (I31).
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import { revisionOf } from '../../lib/sources/content.ts';
import { pinnedName } from '../../lib/sources/revisions.ts';
import { sourceOf } from '../../lib/sources/testing/a-store.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import { NOW, REVERTED, setUp, statusEntryOf } from './testing/a-leader.ts';

const r1 = revisionOf([sourceOf('one'), sourceOf('password', 'Secret')]);
const r2 = revisionOf([sourceOf('two'), sourceOf('password', 'Secret')]);
const owner = workloadId('Deployment', 'web');
const labels = { app: 'web' };

async function findStable(configMap: string, wasOff: boolean) {
  const times = { bornAt: NOW - 60_000, begunAt: NOW - 60_000, readySince: NOW - 60_000 };
  const pods = ['a', 'b'].map((uid) => ({
    uid,
    name: `web-${uid}`,
    namespace: 'shop',
    labels,
    owner,
    templateHash: 'new',
    ...times,
    firstReadyAt: times.readySince,
    phase: 'Running',
    containers: [],
    slot: uid,
    hasUnpinnedSecret: true,
    refersTo: [`ConfigMap/${configMap}`, 'Secret/web'],
  }));
  const template = { name: 'web-new', owner, labels, number: 2, spec: 'same', since: NOW - 70_000 };
  const status = {
    stableRevision: r1.name,
    rollout: 0,
    revisions: [statusEntryOf(r1)],
    ...(wasOff && { reasons: [{ reason: 'SwitchedOff' }] }),
    memory: { templates: ['web-old'], progress: { stableSpecs: 'old' } },
  };
  const spec = {
    sources: [{ configMap: { name: 'web' } }, { secret: { name: 'web' } }],
    targets: { selector: { matchLabels: labels } },
    handle: { restart: {} },
  };
  const reading = { kind: 'present', revision: r2, observed: [], editedAt: new Map() };
  const leader = setUp(
    ReloadPolicy.parse({ ...REVERTED, spec, status }),
    {
      pods: { list: () => pods },
      reloads: { get() {}, list: () => [] },
      shapeOf() {},
      templatesOf: () => [{ ...template, size: 2, desired: 2 }],
      workloadOf: () => ({
        owner,
        wanted: 2,
        surge: 1,
        unavailable: 0,
        minReadyMs: 0,
        stuck: null,
      }),
      discovery: { stateOf: async () => 'config' },
      sources: { read: async () => reading },
    },
    { load: async () => r1, withOwnDigest: async (_: string, pin: string) => pin },
  );
  await leader.reconcileOnce();
  return leader.status()?.stableRevision;
}

for (const wasOff of [false, true]) {
  const when = wasOff ? 'after `on`' : 'after an outage';
  test(`${when}, an edit that the pods read directly is stable`, async () => {
    assert.equal(await findStable('web', wasOff), r2.name);
  });

  test(`${when}, an edit that a pin keeps from the pods is not stable`, async () => {
    assert.equal(await findStable(pinnedName('web', r1.sources[0]?.digest), wasOff), r1.name);
  });
}
