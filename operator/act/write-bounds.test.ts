/**
 * A bound is a floor or cap on the size of a ReplicaSet, stored in a label as `<role>.<pods>`.
 * These tests cover writing bounds, and the sweep that removes those that no rollout will lift.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { parseBound } from '../../lib/kube/replica-sets.ts';
import type { Template } from '../../lib/kube/templates.ts';
import type { ActContext } from './act-context.ts';
import { writeSets } from './write-bounds.ts';
import { sweepBounds } from './sweep-bounds.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { workloadId } from '../../lib/kube/workload-id.ts';

const POLICY = aPolicy({ handle: { restart: {} } });
const MINUTE_MS = 60_000;
const NOW = 60 * MINUTE_MS;

// `failingMinutes` is how long reconciles have been failing. `ageMinutes` is the ReplicaSet's age.
for (const { title, phase, failingMinutes, bound, ageMinutes, stays } of [
  {
    title: 'a bound stays while the reconciles succeed',
    phase: 'Progressing',
    failingMinutes: null,
    bound: 'candidate.1',
    ageMinutes: 30,
    stays: true,
  },
  {
    title: 'a bound stays while the reconciles have failed for less than ten minutes',
    phase: 'Progressing',
    failingMinutes: 9,
    bound: 'candidate.1',
    ageMinutes: 30,
    stays: true,
  },
  {
    title: 'a release is no longer held once reconciles have failed for ten minutes',
    phase: 'Progressing',
    failingMinutes: 11,
    bound: 'candidate.1',
    ageMinutes: 30,
    stays: false,
  },
  {
    title: 'a release that waits for a person stays held when the reconciles fail',
    phase: 'Paused',
    failingMinutes: 11,
    bound: 'candidate.1',
    ageMinutes: 30,
    stays: true,
  },
  {
    title: 'a refused template stays refused when the reconciles fail',
    phase: 'Degraded',
    failingMinutes: 11,
    bound: 'refused.0',
    ageMinutes: 30,
    stays: true,
  },
  {
    title: 'a template that no reconcile has seen does not wait for ever',
    phase: 'Degraded',
    failingMinutes: 11,
    bound: 'candidate.0',
    ageMinutes: 5,
    stays: false,
  },
] as const)
  test(title, async (t) => {
    const policy = { ...POLICY, status: { stableRevision: 'a', phase } };
    const labels = POLICY.spec.targets.selector?.matchLabels;
    const set = {
      namespace: 'shop',
      name: 'web-2',
      owner: workloadId('Deployment', 'web'),
      labels,
      bound: parseBound(bound),
      since: NOW - ageMinutes * MINUTE_MS,
    };
    const patched: string[] = [];
    const context = {
      kube: { patch: async (path: string) => void patched.push(path) },
      policies: { list: () => [{ kind: 'policy', policy }] },
      isLabelled: () => true,
      webhookPods: { areDown: () => false },
      cache: {
        failingSince: new Map(
          failingMinutes === null ? [] : [[POLICY.metadata.uid, NOW - failingMinutes * MINUTE_MS]],
        ),
      },
      lead: { isLeading: () => true },
      pods: { list: () => [] },
      log: { info: () => {} },
      now: () => NOW,
    } as unknown as ActContext;
    const swept = Promise.withResolvers<void>();
    const templates = () => {
      swept.resolve();
      return [set as Template];
    };
    t.after(sweepBounds(templates, context).stop);
    await swept.promise;
    await setImmediate();
    assert.deepEqual(patched, stays ? [] : ['/apis/apps/v1/namespaces/shop/replicasets/web-2']);
  });

test('a refused write stops only the later writes of its own Deployment', async () => {
  const { patches, retryAt } = await writeFloors(['a-refused', 'a-2', 'b-1']);
  assert.deepEqual([...patches.keys()], ['b-1']);
  assert.notEqual(retryAt, null);
});

test('a new bound on a full ReplicaSet also brings its desired-replicas up to date', async () => {
  const { patches } = await writeFloors(['a-1']);
  assert.match(patches.get('a-1') ?? '', /desired-replicas","value":"1"/);
});

/**
 * Writes a floor to each named ReplicaSet, which is at its full size of one pod. The first letter
 * of a name is its Deployment. The write fails if the name ends in `refused`.
 */
async function writeFloors(names: readonly string[]) {
  const templates = names.map((name) => ({
    name,
    owner: workloadId('Deployment', name.charAt(0)),
    size: 1,
  }));
  const patches = new Map<string, string>();
  const patch = async (path: string, body: object) => {
    if (path.endsWith('refused')) throw new KubeError('no', { status: 403, reason: 'Forbidden' });
    patches.set(path.split('/').at(-1) ?? '', JSON.stringify(body));
  };
  const log = { info: () => {}, warn: () => {} };
  const retryAt = await writeSets(
    { templates, workloadOf: () => ({ wanted: 1, surge: 0 }) } as never,
    templates.map(({ name, owner }) => ({
      owner: owner.key,
      template: name,
      bound: parseBound('rest.0'),
      size: 1,
    })),
    { kube: { patch }, lead: { isLeading: () => true }, log, now: () => NOW } as never,
  );
  return { patches, retryAt };
}
