/**
 * Each way out names the workloads that no longer get edits. One workload is pinned, and one has a
 * written policy's sidecar.
 */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { GATED_KIND } from '../../support/gated-kind.ts';
import { kubectl } from '../../support/kubectl.ts';
import { FAIL_CLOSED, SYSTEM, USUAL_LEASE } from '../../support/operator.ts';
import { plugin } from '../../support/plugin.ts';
import { API, configOf, createShop, isPinned, workloadOf } from '../../support/shop.ts';
import { type Stage, story } from '../../support/story.ts';
import { createTestApp } from '../../support/test-app.ts';

/** The Lease outlives an uninstall, so a long one would delay the next install. */
const OPTIONS = { values: [...USUAL_LEASE, ...FAIL_CLOSED] };

story(
  'a removed label and an uninstall name the workloads to restart, and the restart brings the edit',
  async (stage) => {
    const { namespace, cluster, operator } = stage;
    const other = `${namespace}-sidecar`;
    const [{ shop, restart, askBoth }] = await Promise.all([
      startPinned(stage),
      createTestApp(other, GATED_KIND, cluster, operator),
    ]);
    await shop.protect('-');
    assert.deepEqual(await askBoth(), [true, true]);
    assert.ok(!(await run('status', '-A')).includes(`in ${other} gets no edits`));
    await shop.protect('=manual');

    const helm = process.env['HELM'] ?? 'helm';
    const { stdout, stderr } = await promisify(execFile)(helm, [
      'uninstall',
      'fleet-reload',
      '-n',
      SYSTEM,
      '--wait',
    ]);
    for (const command of [restart, `${restart}-sidecar`])
      assert.match(stdout + stderr, new RegExp(`${command};`));
    assert.deepEqual(await askBoth(), [true, true]);

    const removal = await run('uninstall', '--yes');
    assert.match(removal, new RegExp(`${restart}$`, 'm'));
    assert.match(removal, new RegExp(`deployment/web in ${other} gets no edits`));

    await shop.apply(configOf('web', '2'));
    await kubectl(restart.split(' ').slice(1));
    await shop.wait('no pod is pinned', () => !shop.pods().some(isPinned));
    await shop.isWhole(2);
    assert.equal(await shop.versions(), '2,2');
    assert.deepEqual(await askBoth(), [false, false]);
  },
  OPTIONS,
);

story(
  'status and doctor name the workloads to restart after the CRD or our namespace was deleted',
  async (stage) => {
    const { askBoth } = await startPinned(stage);
    await kubectl(['delete', 'crd', 'reloadpolicies.fleetreload.dev']);
    assert.deepEqual(await askBoth(), [true, true]);
    await kubectl(['delete', 'namespace', SYSTEM]);
    assert.deepEqual(await askBoth(), [true, true]);
  },
  OPTIONS,
);

async function run(...args: readonly string[]): Promise<string> {
  const { stdout, stderr } = await plugin(args);
  return stdout + stderr;
}

async function startPinned(stage: Stage) {
  const { namespace } = stage;
  const shop = await createShop(stage);
  const targets = { workload: { kind: 'Deployment', name: 'web' } };
  const spec = { className: namespace, targets, sources: [{ configMap: { name: 'web' } }] };
  await shop.protect();
  await shop.apply(
    configOf('web', '1'),
    { apiVersion: API, kind: 'ReloadPolicy', metadata: { name: 'web' }, spec },
    workloadOf('web'),
  );
  await shop.isWhole(2);
  assert.ok(shop.pods().every(isPinned));

  const restart = `kubectl rollout restart deployment/web -n ${namespace}`;
  const namesRestart = async (command: string) =>
    (await run(command, '-n', namespace)).includes(`replaced: ${restart}`);
  const askBoth = () => Promise.all(['status', 'doctor'].map(namesRestart));
  assert.deepEqual(await askBoth(), [false, false]);
  return { shop, restart, askBoth };
}
