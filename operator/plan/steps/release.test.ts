import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aFleet, aRestartingFleet, type Fleet, join } from '../../../test/fleet/index.ts';
import { plan } from '../plan.ts';
import type { NewestTemplate, Progress, Situation } from '../situation.ts';
import { templateRule } from '../pods/order.ts';

/** One policy over many workloads, such as an umbrella chart with one ConfigMap: `helm upgrade` gives each another image, and the config with them. */
function anUmbrella(workloads: number): { readonly next: (progress: Progress) => Situation; readonly adopted: Progress } {
  const fleet = aFleet(0);
  const names = Array.from({ length: workloads }, (_, i) => `app-${String(i + 1).padStart(2, '0')}`);
  for (const name of names) join(fleet, name, { template: { owner: `Deployment ${name}`, spec: 'v1' } });
  const { progress: adopted } = fleet.reconcile();
  const newest = names.map(
    (name): NewestTemplate => ({
      owner: `Deployment ${name}`,
      template: `${name}-v2`,
      spec: 'v2',
      changedAt: fleet.now,
      before: [{ template: `${name}-v1`, spec: 'v1' }],
      until: fleet.now + 600_000,
      isBack: false,
      ranOn: null,
    }),
  );
  fleet.source = { kind: 'present', revision: 'r2' };
  return { adopted, next: (progress) => ({ ...fleet.situation(), newest, progress }) };
}

test('20 workloads that are released together all get the config that came with them', () => {
  const { adopted, next } = anUmbrella(20);
  const situation = next(adopted);
  const { progress } = plan(situation);
  const ruleFor = templateRule({ ...situation, progress });
  assert.deepEqual(new Set(situation.newest.map((it) => ruleFor(it))), new Set(['candidate']));
});

for (const workloads of [11, 20, 50])
  test(`a release of ${workloads} workloads at once is taken in, and then the rollout goes on: no pass follows another without an end`, () => {
    const { adopted, next } = anUmbrella(workloads);
    let { progress, wakeAt } = plan(next(adopted));
    for (let i = 0; i < 5; i++) ({ progress, wakeAt } = plan(next(progress)));
    const situation = next(progress);
    const last = plan(situation);
    assert.deepEqual(last.progress, progress);
    assert.ok(wakeAt !== null && wakeAt > situation.now, 'it looks again at once');
  });

test('a status that has no room for a template keeps no rollout from its next step', () => {
  const { adopted, next } = anUmbrella(3);
  const { progress } = plan(next(adopted));
  const { wakeAt } = plan(next({ ...progress, templates: progress.templates.slice(0, 2) }));
  assert.ok(wakeAt !== null && wakeAt > next(progress).now, 'it looks again at once');
});

const waves = [
  { upTo: 1, bakeMs: 5_000, approval: false, spread: null },
  { upTo: '100%', bakeMs: 1_000, approval: false, spread: null },
] as const;

type Before = 'released' | 'undone' | 'mended';

/** Version 2 was released, undone, or mended `seconds` ago. */
async function aReleasedFleet(before: Before, seconds: number): Promise<Fleet> {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  fleet.text = before === 'released' ? 'good 2' : 'bad 2';
  fleet.release('v2');
  if (before !== 'released') await fleet.runs(40);
  if (before === 'undone') fleet.release('v1');
  if (before === 'mended') fleet.text = 'good 3';
  await fleet.runs(seconds);
  return fleet;
}

for (const before of ['released', 'undone', 'mended'] as const)
  test(`version 2 was ${before} seconds ago: none of the old pods gets the config of version 3`, async () => {
    // The template comes before its config, with it, or after it.
    for (const seconds of [1, 8, 11, 20])
      for (const lag of [-2, 0, 1, 2]) {
        const fleet = await aReleasedFleet(before, seconds);
        fleet.check = () => {
          const hit = fleet.pods.filter((pod) => pod.templateHash !== 'v3' && fleet.textOf(pod) === 'bad 4');
          assert.deepEqual(hit, [], `${seconds} s after it, the template ${lag} s after its config`);
        };
        if (lag < 0) fleet.release('v3');
        else fleet.text = 'bad 4';
        await fleet.runs(Math.abs(lag));
        fleet.text = 'bad 4';
        if (lag >= 0) fleet.release('v3');
        await fleet.runs(20);
      }
  });

test('none of the old pods gets the config of a release whose template comes late, since the controller is busy', async () => {
  const fleet = await aRestartingFleet(4, 'good 1', 'Deployment', { waves });
  fleet.check = () => assert.equal(fleet.pods.filter((pod) => pod.templateHash === 'v1' && fleet.textOf(pod) === 'bad 2').length, 0);
  fleet.text = 'bad 2';
  fleet.workload = { ...fleet.workload, isChanging: true };
  await fleet.runs(10);
  fleet.release('v2');
  const { isChanging: _, ...workload } = fleet.workload;
  fleet.workload = workload;
  await fleet.runs(20);
  assert.ok(fleet.pods.some((pod) => pod.templateHash === 'v2' && fleet.textOf(pod) === 'bad 2'));
});
