/**
 * A new user installs Fleet Reload on an empty cluster, and edits a ConfigMap twice. Then the user
 * upgrades with Helm 3, and with Helm 4. WAY names one of the ways in ways.ts.
 */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { createCluster } from '../../support/cluster.ts';
import { findHelm3 } from '../../support/helm-3.ts';
import { HANG_TIMEOUT, kubectl } from '../../support/kubectl.ts';
import { followOperator, PATIENT_VALUES, SYSTEM } from '../../support/operator.ts';
import { configOf, createShop, isPinned, workloadOf } from '../../support/shop.ts';
import { WAYS } from './ways.ts';

const WAY = process.env['WAY'] ?? 'pack';

test(`the plugin from ${WAY} installs an operator that rolls out a good edit, and rolls back a bad one`, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'a prefix-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const flags = await (WAYS[WAY] ?? assert.fail(`there is no WAY ${WAY}`))(folder);
  const [helm3, helm4] = [findHelm3(), process.env['HELM']];
  // The PATH has neither the checkout nor its Node.js.
  const options = {
    cwd: folder,
    env: {
      ...process.env,
      PATH: `${folder}/bin:/usr/bin:/bin`,
      HELM: WAY === 'pack' ? helm3 : helm4,
    },
    maxBuffer: Infinity,
  };
  const program = process.env['KUBECTL'] ?? 'kubectl';
  const reload = async (...args: readonly string[]) =>
    (await promisify(execFile)(program, ['reload', ...args], options)).stdout;

  const manifests = await reload('install', '--dry-run', '--set=logLevel=warn', ...flags);
  assert.match(manifests, /^apiVersion: v1\nkind: Namespace\n/);
  for (const kind of ['CustomResourceDefinition', 'Deployment', 'ReloadClass'])
    assert.match(manifests, new RegExp(`^kind: ${kind}$`, 'm'));
  assert.doesNotMatch(manifests, /^kind: (Job|Pod)$|helm\.sh\/hook/m);
  assert.equal(await kubectl(['get', 'namespace', SYSTEM, '--ignore-not-found']), '');

  const values = PATIENT_VALUES.map((value) => `--set=${value}`);
  const output = await reload('install', '--yes', `--timeout=${HANG_TIMEOUT}`, ...values, ...flags);
  assert.match(output, /^Fleet Reload is ready/m);

  const cluster = await createCluster();
  t.after(() => cluster.close());
  const operator = await followOperator(cluster);
  const shop = await createShop({ namespace: 'shop', cluster, operator, t });
  await shop.protect();
  await shop.apply(configOf('web', '1'), workloadOf('web'));
  await shop.isWhole(2);
  assert.ok(shop.pods().every(isPinned), 'the first pods are protected');

  await shop.apply(configOf('web', '2'));
  await reload('wait', 'web', '--namespace=shop', `--timeout=${HANG_TIMEOUT}`);
  await shop.wait('both pods have the good edit', async () => (await shop.versions()) === '2,2');

  await shop.apply(configOf('web', 'bad'));
  await shop.wait('the bad edit is rolled back', () => shop.status().outcome === 'RolledBack');
  await shop.isWhole(2);
  assert.equal(await shop.versions(), '2,2');

  // The pods stay as they are, so these upgrades take little time.
  const defaultClass = 'reloadclass/default';
  await kubectl(['patch', defaultClass, '--type=merge', '-p', '{"spec":{"releaseBudget":"9m"}}']);
  for (const helm of [helm3, helm4]) {
    options.env.HELM = helm;
    assert.match(
      await reload('install', '--yes', `--timeout=${HANG_TIMEOUT}`, ...flags),
      /is ready/,
    );
    assert.equal(await kubectl(['get', defaultClass, '-o=jsonpath={.spec.releaseBudget}']), '9m');
  }

  const typo = [
    '--set=sidecar.image.repository=localhost/misspelt',
    ...flags.map((flag) => flag.replace('fleet-reload-sidecar', 'misspelt')),
  ];
  await assert.rejects(
    reload('install', '--yes', `--timeout=${HANG_TIMEOUT}`, ...typo),
    /the sidecar's image cannot be pulled/,
  );
});
