/**
 * The life of a release with the real Helm 3 and Helm 4, on a cluster without one. OLDER_CHART is
 * the chart of an older commit.
 */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { findHelm3 } from '../../support/helm-3.ts';
import { HANG_TIMEOUT, kubectl } from '../../support/kubectl.ts';
import { CHART, SYSTEM } from '../../support/operator.ts';

const run = promisify(execFile);
const HELMS = { 3: findHelm3(), 4: process.env['HELM'] ?? 'helm' };
const OLDER_CHART = process.env['OLDER_CHART'] ?? assert.fail('run: make suite NAME=upgrade');
const CLASS = 'reloadclass/default';

function helm(version: 3 | 4, verb: string, ...args: readonly string[]) {
  const flags = [`--namespace=${SYSTEM}`, '--wait', `--timeout=${HANG_TIMEOUT}`];
  return run(HELMS[version], [verb, 'fleet-reload', ...args, ...flags]);
}

/** The release is deployed, and the class has the user's edit and this mode from the chart. */
async function assertDeployed(mode = ''): Promise<void> {
  const { stdout } = await run(HELMS[4], ['status', 'fleet-reload', `--namespace=${SYSTEM}`]);
  assert.match(stdout, /^STATUS: deployed$/m);
  const spec = await kubectl(['get', CLASS, '-o=jsonpath={.spec.releaseBudget} {.spec.mode}']);
  assert.equal(spec, `9m ${mode}`);
}

async function upgradeAndRollBack(version: 3 | 4): Promise<void> {
  await helm(version, 'upgrade', CHART, '--set=defaultClass.spec.mode=Observe');
  await assertDeployed('Observe');
  await helm(version, 'rollback');
  await assertDeployed();
}

async function reinstall(version: 3 | 4): Promise<void> {
  await helm(version, 'uninstall');
  await helm(version, 'install', CHART);
  await assertDeployed();
}

async function installOlder(): Promise<void> {
  await helm(3, 'install', OLDER_CHART, '--create-namespace');
  await kubectl(['patch', CLASS, '--type=merge', '-p', '{"spec":{"releaseBudget":"9m"}}']);
}

test('an edit of the default class survives each step with each Helm, and stops none', async (t) => {
  await t.test("Helm 4 upgrades Helm 3's release of the older chart", async () => {
    await installOlder();
    await helm(4, 'upgrade', CHART);
    await assertDeployed();
  });
  await t.test('Helm 4 rolls back', () => upgradeAndRollBack(4));
  await t.test('Helm 4 reinstalls', () => reinstall(4));
  await t.test('Helm 4 upgrades and rolls back its own release', () => upgradeAndRollBack(4));
  await t.test('Helm 3 upgrades its release of the older chart', async () => {
    await helm(4, 'uninstall');
    // The older chart fails with Helm 3 if the class exists.
    await kubectl(['delete', CLASS]);
    await installOlder();
    await helm(3, 'upgrade', CHART);
    await assertDeployed();
  });
  await t.test('Helm 3 rolls back', () => upgradeAndRollBack(3));
  await t.test('Helm 3 reinstalls', () => reinstall(3));
});
