/**
 * A bound is a floor or cap on the size of a ReplicaSet, stored in a label as `<role>.<pods>`.
 * These tests cover writing bounds, and the sweep that removes those that no rollout will lift.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { passingTime } from '../../lib/kube/testing/passing-time.ts';
import { parseBound } from '../../lib/workloads/replica-sets.ts';
import type { Template } from '../../lib/workloads/templates.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import type { ActContext } from './act-context.ts';
import { sweepBounds } from './sweep-bounds.ts';
import { writeSets } from './write-bounds.ts';

const POLICY = aPolicy({ handle: { restart: {} } });
const MINUTE_MS = 60_000;
const NOW = 60 * MINUTE_MS;

for (const [isWebhookDown, expiresAt, bound, stays, title] of [
  [false, NOW + MINUTE_MS, 'candidate.1', true, 'a bound stays while the webhook is up'],
  [
    true,
    NOW + MINUTE_MS,
    'candidate.1',
    false,
    'without the webhook, a moving release loses its bound',
  ],
  [
    true,
    null,
    'candidate.1',
    true,
    'without the webhook, a release that waits for a person keeps its bound',
  ],
  [true, null, 'refused.0', true, 'without the webhook, a refused template keeps its bound'],
] as const)
  test(title, async (t) => {
    const holds = [{ workload: 'Deployment web', template: 'v2', expiresAt }];
    const policy = { ...POLICY, status: { stableRevision: 'a', memory: { holds } } };
    const labels = POLICY.spec.targets.selector?.matchLabels;
    const set = {
      namespace: 'shop',
      name: 'web-2',
      owner: workloadId('Deployment', 'web'),
      labels,
      bound: parseBound(bound),
    };
    const patched: string[] = [];
    const context = {
      kube: { patch: async (path: string) => void patched.push(path) },
      policies: { list: () => [{ kind: 'policy', policy }] },
      isLabelled: () => true,
      webhook: { port: 9443, state: () => (isWebhookDown ? 'down' : 'reached') },
      lead: { isLeading: () => true },
      isOff: () => false,
      pods: { list: () => [] },
      log: { info: () => {} },
      now: () => NOW,
    } as unknown as ActContext;
    const { time, pass } = passingTime();
    t.after(sweepBounds({ ...context, templatesOf: () => [set as Template] }, time).stop);
    await pass(0);
    assert.deepEqual(patched, stays ? [] : ['/apis/apps/v1/namespaces/shop/replicasets/web-2']);
  });

test('a refused write stops only the later writes of its own Deployment', async () => {
  const { patches, stopped } = await writeFloors(['a-refused', 'a-2', 'b-1']);
  assert.deepEqual([...patches.keys()], ['b-1']);
  assert.deepEqual([...stopped], ['Deployment a']);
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
  const stopped = await writeSets(
    { templates, workloadOf: () => ({ wanted: 1, surge: 0 }) } as never,
    templates.map(({ name, owner }) => ({
      owner: owner.key,
      template: name,
      bound: parseBound('rest.0'),
      size: 1,
    })),
    { kube: { patch }, lead: { isLeading: () => true }, log, now: () => NOW } as never,
  );
  return { patches, stopped };
}
