/**
 * A new user installs Fleet Reload on an empty cluster, and edits a ConfigMap twice. Then the user
 * upgrades with Helm 3, and with Helm 4. WAY names one of the ways in ways.ts.
 *
 * The npm package builds the images, with no container engine. It pushes them first to a registry
 * with a password, and for the last upgrade to one with tokens. The node pulls them from there.
 */

import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { createCluster } from '../../support/cluster.ts';
import { findHelm3 } from '../../support/helm-3.ts';
import { HANG_TIMEOUT, kubectl } from '../../support/kubectl.ts';
import { followOperator, PATIENT_VALUES, SYSTEM } from '../../support/operator.ts';
import { createPlainNginx, hasSidecar, REPLICAS } from '../../support/plain-nginx.ts';
import { configOf, createShop, isPinned, workloadOf } from '../../support/shop.ts';
import { checkLayers, reloadOnArm } from './pushed-images.ts';
import { AUTH, findTools, LOGIN, pushBase, startRegistry } from './registry.ts';
import { WAYS } from './ways.ts';

const WAY = process.env['WAY'] ?? 'pack';

test(`the plugin from ${WAY} installs an operator that rolls out a good edit, and rolls back a bad one`, async (t) => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'a prefix-'));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  const flags = await (WAYS[WAY] ?? assert.fail(`there is no WAY ${WAY}`))(folder);
  const mirror = flags.length === 0 ? await startRegistries(t, folder) : null;
  const [helm3, helm4] = [findHelm3(), process.env['HELM']];
  // The PATH has neither the checkout nor its Node.js.
  const options = {
    cwd: folder,
    env: {
      ...process.env,
      PATH: `${folder}/bin:/usr/bin:/bin`,
      DOCKER_CONFIG: folder,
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

  const install = (...more: readonly string[]) =>
    reload('install', '--yes', `--timeout=${HANG_TIMEOUT}`, ...more);
  const first = [...PATIENT_VALUES.map((it) => `--set=${it}`), ...(mirror?.withPassword ?? flags)];
  if (mirror) {
    const writes = mirror.password.writes();
    await assert.rejects(install(...first, '--set=replica=1'), /replica/);
    assert.equal(mirror.password.writes(), writes, 'a misspelt value stops the push');
    await assert.rejects(install(...first), /401 Unauthorized.*--pull-secret/s);
    assert.equal(await kubectl(['get', 'crds', '--output=name']), '', 'Helm has not run');
    await mirror.createSecret(SYSTEM);
    first.push('--pull-secret=login');
  }
  const writes = mirror?.password.writes();
  const output = await install(...first);
  assert.match(output, /^Fleet Reload is ready/m);
  assert.doesNotMatch(output, /could not check/);
  assert.equal(mirror?.password.writes(), writes, 'the second run pushes nothing');

  if (mirror) {
    const [operator = '', sidecar = ''] = output.match(/(?<=^Pushing ).*/gm) ?? [];
    await t.test('the images are small, and share their large layers', () =>
      checkLayers(mirror.password, operator, sidecar),
    );
    await t.test('the sidecar for arm64 reloads an app, and sees what it reads', (subtest) =>
      reloadOnArm(subtest, mirror.password, sidecar, join(folder, 'arm64')),
    );
  }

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

  const defaultClass = 'reloadclass/default';
  await kubectl(['patch', defaultClass, '--type=merge', '-p', '{"spec":{"releaseBudget":"9m"}}']);
  const unchanged = mirror ? ['--no-build'] : flags;
  for (const [helm, upgrade] of [
    [helm3, unchanged],
    [helm4, mirror?.withToken ?? flags],
  ] as const) {
    options.env.HELM = helm;
    assert.match(await install(...upgrade), /is ready/);
    assert.equal(await kubectl(['get', defaultClass, '-o=jsonpath={.spec.releaseBudget}']), '9m');
  }

  if (mirror) {
    const nginx = await createPlainNginx(
      { namespace: 'blog', cluster, operator, t },
      { annotations: { 'fleetreload.dev/delivery': 'Reload' } },
    );
    await mirror.createSecret('blog');
    await nginx.protect();
    await reload('pin', '--all', '--namespace=blog');
    await nginx.isWhole(REPLICAS);
    assert.ok(nginx.pods().every(hasSidecar));
    assert.match(JSON.stringify(nginx.pods()), new RegExp(`${mirror.token.host}/.*-sidecar:`));
    const listUids = () => nginx.pods().map(({ metadata }) => metadata.uid);
    const uids = listUids();
    await nginx.edit('v2');
    await nginx.allServe('v2');
    assert.deepEqual(listUids(), uids, 'a signal has reloaded the pods');

    const missing = /the pull Secret login is missing in shop, so/;
    await assert.rejects(reload('doctor', '--namespace=shop'), { stdout: missing });
    const { stderr } = await promisify(execFile)(program, ['reload', 'status', '-A'], options);
    assert.match(stderr, missing);
  }

  await assert.rejects(
    install('--set=sidecar.image.repository=localhost/misspelt', ...unchanged),
    /The sidecar's image cannot be pulled/,
  );
});

/**
 * Gives the user in `folder` npm, crane and both logins. A credential helper has the password, and
 * Docker's config has the login for the tokens.
 */
async function startRegistries(t: TestContext, folder: string) {
  const tools = await findTools();
  const password = await startRegistry(t, tools, 'password');
  const token = await startRegistry(t, tools, 'token');
  await Promise.all([password.exposeOnNode(), token.exposeOnNode()]);
  const base = `--base-image=${await pushBase(password, join(folder, 'base'))}`;

  const npm = execFileSync('sh', ['-c', 'command -v npm'], { encoding: 'utf8' }).trim();
  for (const file of [npm, join(dirname(npm), 'node'), join(tools, 'crane')])
    fs.symlinkSync(file, join(folder, 'bin', basename(file)));
  const helper = `#!/bin/sh\necho '${JSON.stringify(LOGIN)}'\n`;
  fs.writeFileSync(join(folder, 'bin/docker-credential-test'), helper, { mode: 0o755 });
  const login = { auth: AUTH };
  const config = { credHelpers: { [password.host]: 'test' }, auths: { [token.host]: login } };
  fs.writeFileSync(join(folder, 'config.json'), JSON.stringify(config));

  const forNodes = JSON.stringify({ auths: { [password.host]: login, [token.host]: login } });
  const secret = [
    '--type=kubernetes.io/dockerconfigjson',
    `--from-literal=.dockerconfigjson=${forNodes}`,
  ];
  return {
    password,
    token,
    withPassword: [`--registry=${password.host}/team`, base],
    withToken: [`--registry=${token.host}/team`, base],
    createSecret: (namespace: string) =>
      kubectl(['create', 'secret', 'generic', 'login', '-n', namespace, ...secret]),
  };
}
