/**
 * `kubectl reload --contexts`. Two namespaces stand for two clusters. A third context accepts
 * connections, and never answers.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { Overview } from '../../../cli/dashboard/overview.ts';
import { CHANGE } from '../../../crds/names.ts';
import { kubectl } from '../../support/kubectl.ts';
import { plugin } from '../../support/plugin.ts';
import { type Stage, story } from '../../support/story.ts';
import { makeAnew } from '../../support/test-app.ts';

story(
  'list, freeze and the dashboard show each context; one that does not answer holds up no other, and is no success',
  async (stage) => {
    const kubeconfig = await createContexts(stage);
    const [list, freeze, dashboard, answering] = await Promise.all([
      plugin(['get', '--all-contexts'], { kubeconfig }),
      plugin(['freeze', stage.namespace, '--contexts', 'silent,stranger,staging'], { kubeconfig }),
      plugin(['dashboard', '--contexts', 'staging,silent', '-o', 'json'], { kubeconfig }),
      plugin(['get', '--contexts', 'eu,staging'], { kubeconfig }),
    ]);
    assert.deepEqual(
      [list.status, freeze.status, dashboard.status, answering.status],
      [1, 1, 1, 0],
    );
    assert.match(
      list.stdout,
      /^staging +c1 +web +Healthy .*\nCONTEXT .*\nsilent +- +- +Unknown /ms,
      'the silent one comes in a later table',
    );
    assert.match(list.stderr, /^silent: the API server does not answer/m);
    assert.equal(freeze.stdout, `staging: ${stage.namespace} is frozen\n`);
    assert.match(
      freeze.stderr,
      /^stranger: .*\nsilent: .*\nthe command did not succeed in 2 of 3 contexts: silent, stranger\n$/,
    );
    const { clusters } = JSON.parse(dashboard.stdout) as Overview;
    assert.deepEqual(
      clusters.map(({ context, cells }) => [context, cells[`${stage.namespace}/web`]?.phase]),
      [
        ['silent', undefined],
        ['staging', 'Healthy'],
      ],
    );
  },
);

story(
  'wait --change succeeds when each context has judged that change, and ends at once when it fails in one',
  async (stage) => {
    const kubeconfig = await createContexts(stage);
    const [staging, eu] = [stage.namespace, `${stage.namespace}-eu`];
    const wait = (change: string, contexts: string, timeout: string) =>
      plugin(['wait', 'web', '--change', change, '--contexts', contexts, '--timeout', timeout], {
        kubeconfig,
      });

    await apply(staging, { source: 'c1', policy: 'c2' });
    const early = await wait('c2', 'staging,eu', '2s');
    // Exit code 6 means that the wait timed out.
    assert.equal(early.status, 6);
    assert.match(
      early.stderr,
      /^staging: .* a source has another one in its annotation fleetreload.dev\/change$/m,
    );
    assert.match(early.stderr, /^eu: .* its spec.change is c1$/m);

    const [both, withSilent] = [wait('c2', 'staging,eu', '1m'), wait('c1', 'eu,silent', '2s')];
    assert.deepEqual(
      [(await withSilent).status, (await withSilent).stdout.startsWith('eu: ')],
      [1, true],
    );
    for (const namespace of [staging, eu]) await apply(namespace, { source: 'c2', policy: 'c2' });
    assert.equal((await both).status, 0, (await both).stderr);

    await apply(staging, { source: 'c3', policy: 'c3', exitCode: 7 });
    const failed = await wait('c3', 'staging,eu', '1h');
    assert.equal(failed.status, 1);
    assert.match(
      failed.stderr,
      /^staging: web failed: .*\nstaging: Why: .*\nstaging: Next step: .*\n(staging: .*\n)*eu: web is no longer being watched/,
    );
  },
);

/**
 * Each namespace gets a policy with one pod, at the change c1. Returns the path of the kubeconfig.
 * `stranger` has a wrong token.
 */
async function createContexts({ namespace, t }: Stage): Promise<string> {
  for (const name of [namespace, `${namespace}-eu`]) {
    await makeAnew(name);
    await apply(name, { source: 'c1', policy: 'c1' });
    await kubectl(['rollout', 'status', '-n', name, 'deployment/web', '--timeout=120s']);
    await kubectl(['wait', '-n', name, 'rp/web', '--for=condition=Ready', '--timeout=60s']);
  }
  const silent = createServer((socket) => socket.resume().on('error', () => {})).listen(
    0,
    '127.0.0.1',
  );
  await once(silent, 'listening');
  const folder = mkdtempSync(join(tmpdir(), 'contexts-'));
  t.after(() => (silent.close(), rmSync(folder, { recursive: true })));
  type Named = readonly { readonly name: string }[];
  const own = parse(readFileSync(process.env['KUBECONFIG'] ?? '', 'utf8')) as {
    readonly clusters: Named;
    readonly users: Named;
  };
  const real = { cluster: own.clusters[0]?.name, user: own.users[0]?.name, namespace };
  const contexts = {
    silent: { ...real, cluster: 'silent' },
    staging: real,
    eu: { ...real, namespace: `${namespace}-eu` },
    stranger: { ...real, user: 'stranger' },
  };
  const config = {
    clusters: [
      ...own.clusters,
      {
        name: 'silent',
        cluster: { server: `https://127.0.0.1:${(silent.address() as AddressInfo).port}` },
      },
    ],
    users: [...own.users, { name: 'stranger', user: { token: 'wrong' } }],
    contexts: Object.entries(contexts).map(([name, context]) => ({ name, context })),
  };
  writeFileSync(join(folder, 'kubeconfig'), JSON.stringify(config), { mode: 0o600 });
  return join(folder, 'kubeconfig');
}

/**
 * `source` and `policy` are the changes that the ConfigMap and the policy name. The app crashes if
 * `exitCode` is not 0.
 */
type Commit = { readonly source: string; readonly policy: string; readonly exitCode?: number };

async function apply(namespace: string, { source, policy, exitCode = 0 }: Commit): Promise<void> {
  const labels = { app: 'web' };
  const script =
    "if (+process.env.CODE) process.exit(7); process.on('SIGTERM', () => process.exit()); setInterval(() => {}, 1e6)";
  const container = {
    name: 'web',
    image: 'localhost/node:24',
    args: ['--eval', script],
    envFrom: [{ configMapRef: { name: 'web' } }],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  };
  const securityContext = { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } };
  const template = { metadata: { labels }, spec: { securityContext, containers: [container] } };
  const items = [
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'web', annotations: { [CHANGE]: source } },
      data: { CODE: `${exitCode}` },
    },
    {
      apiVersion: 'fleetreload.dev/v1alpha1',
      kind: 'ReloadPolicy',
      metadata: { name: 'web' },
      spec: { change: policy, targets: { selector: { matchLabels: labels } } },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web' },
      spec: { selector: { matchLabels: labels }, template },
    },
  ];
  await kubectl(
    ['apply', '-n', namespace, '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  );
}
