/**
 * Tests the scripts in charts/argo-cd: the health that GitOps tools report in each phase, and Argo
 * CD's actions.
 *
 * Argo CD itself does not run here. `seen` computes an object's health with our Lua script and with
 * the kstatus library. `enabled` lists the actions that Argo CD would offer for it.
 */

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { type ExternalConfig, externalConfigKind } from '../../../crds/external-config.ts';
import { API_VERSION } from '../../../crds/kind.ts';
import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { type Copied, statusAfter } from '../../../external/copy/poll.ts';
import { type Refused, refused as refusal } from '../../../external/presets/preset.ts';
import { ARGO_CD_FILE } from '../../../hack/generate/charts.ts';
import {
  action,
  createdBy,
  enabled,
  type Parameters,
  type Seen,
  seen,
} from '../../support/gitops.ts';
import { kubectl, onCluster } from '../../support/kubectl.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { SYSTEM } from '../../support/operator.ts';
import { createRequest, untilAnswered } from '../../support/requests.ts';
import { stays } from '../../support/stays.ts';
import { storiesOf, story } from '../../support/story.ts';
import { makeAnew, type TestApp } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';
import { policyAfter, VERDICT_CASES } from '../../support/verdict-cases.ts';

const WAVES = '[{ upTo: 1, bake: 1s }, { upTo: 100%, bake: 0s, approval: Required }]';

const kindWith = (replicas: number) =>
  nodeKind({ replicas, waves: WAVES, maxUnavailable: 1, reloadMs: 0, source: 'ConfigMap' });
const withoutPods = storiesOf(kindWith(0));
const withOnePod = storiesOf(kindWith(1));
const withTwoPods = storiesOf(kindWith(2));

withoutPods('a policy whose spec has not been reconciled yet is in progress', async (testApp) => {
  const { apiVersion, kind, spec } = await policyOf(testApp);
  const newPolicy = { apiVersion, kind, metadata: { name: 'new' }, spec };
  const created = await kubectl(
    ['create', '-n', testApp.namespace, '--dry-run=server', '-o', 'json', '-f', '-'],
    JSON.stringify(newPolicy),
  );
  await assertHealth(
    JSON.parse(created),
    { argoCd: 'Progressing', kstatus: 'InProgress' },
    /^the operator has not looked at it yet$/,
  );

  const { metadata, ...rest } = await policyOf(testApp);
  const withNewerSpec = {
    ...rest,
    metadata: { ...metadata, generation: (metadata.generation ?? 0) + 1 },
  };
  await assertHealth(
    withNewerSpec,
    { argoCd: 'Progressing', kstatus: 'InProgress' },
    /^the operator has not looked at it yet$/,
  );
});

for (const [code, state, , argoCd, given] of VERDICT_CASES)
  test(`with the verdict ${code}, a policy that is ${state} is ${argoCd} for Argo CD`, async () => {
    const policy = policyAfter(given);
    const kstatus = argoCd === 'Healthy' ? 'Current' : 'InProgress';
    assert.deepEqual(await seen(policy), { argoCd, kstatus, message: policy.status?.message });
  });

withOnePod('a stable policy is healthy for Argo CD, kstatus and kubectl wait', async (testApp) => {
  const policy = await policyOf(testApp);
  await assertHealth(policy, { argoCd: 'Healthy', kstatus: 'Current' }, /^the sources are at /);
  assert.deepEqual(await enabled(policy), ['pause']);
  await assertCondition(testApp, 'Ready');
});

withTwoPods(
  'during a bake, the policy and the Reload that it owns are in progress',
  async (testApp) => {
    await testApp.patch({ waves: waves('1h') });
    const rollout = await startRollout(testApp, 'v2', /is baking/);
    const policy = await policyOf(testApp);
    await assertHealth(policy, { argoCd: 'Progressing', kstatus: 'InProgress' }, /is baking/);
    const reload = await reloadOf(testApp, rollout);
    await assertHealth(reload, { argoCd: 'Progressing' }, /^the sources changed$/);
    assert.deepEqual(await enabled(reload), ['abort', 'approve', 'pause', 'promote', 'retry']);
    const owners = (
      reload.metadata as unknown as {
        readonly ownerReferences: readonly { readonly uid: string }[];
      }
    ).ownerReferences;
    assert.ok(owners.some(({ uid }) => uid === policy.metadata.uid));
  },
);

withTwoPods(
  'the pause action suspends a rollout, and the resume action continues it',
  async (testApp) => {
    await testApp.patch({ waves: waves('1h') });
    const rollout = await startRollout(testApp, 'v2', /is baking/);
    await runAction(testApp, rollout, 'pause', { reason: 'we look at errors' });
    await testApp.until('it is paused', ({ phase }) => phase === 'Paused');
    await assertHealth(
      await policyOf(testApp),
      { argoCd: 'Suspended', kstatus: 'InProgress' },
      /paused by field manager \S+: we look at errors/,
    );
    await until(
      'its Reload says so',
      async () => (await reloadOf(testApp, rollout)).status?.actions !== undefined,
    );
    const reload = await reloadOf(testApp, rollout);
    await assertHealth(
      reload,
      { argoCd: 'Suspended' },
      /paused by field manager \S+: we look at errors/,
    );
    assert.ok(
      (await enabled(reload)).includes('resume') && !(await enabled(reload)).includes('pause'),
    );
    await runAction(testApp, rollout, 'resume');
    await testApp.until('it goes on', ({ phase }) => phase === 'Progressing');
  },
);

withTwoPods(
  'a wave that waits for approval is suspended; the action approves no wave but the one that is named',
  async (testApp) => {
    const rollout = await startRollout(testApp, 'v2', /is waiting for approval/);
    await assertHealth(
      await policyOf(testApp),
      { argoCd: 'Suspended', kstatus: 'InProgress' },
      /wave 2 of 2 is waiting for approval/,
    );
    await assert.rejects(runAction(testApp, rollout, 'approve'), /specify the wave to approve/);
    await runAction(testApp, rollout, 'approve', { wave: '2', reason: 'the canary looks good' });
    const { status } = await testApp.ended(rollout);
    assert.equal(status?.outcome, 'Succeeded', status?.message);
    await assertHealth(
      await policyOf(testApp),
      { argoCd: 'Healthy', kstatus: 'Current' },
      /is stable: 2 pods stayed Ready/,
    );
    const reload = await reloadOf(testApp, rollout);
    await assertHealth(reload, { argoCd: 'Healthy' }, /./);
    assert.deepEqual(await enabled(reload), []);
  },
);

withTwoPods(
  'the promote action finishes a rollout, overriding an earlier promotion by another user',
  async (testApp) => {
    await testApp.patch({ waves: waves('1h') });
    const rollout = await startRollout(testApp, 'v2', /is baking/);
    await createRequest(testApp, { action: 'Promote', rollout, wave: 1 });
    await assert.rejects(
      runAction(testApp, rollout, 'promote', { wave: 'two' }),
      /must be a number/,
    );
    await assert.rejects(runAction(testApp, rollout, 'promote'), /or the word all/);
    await runAction(testApp, rollout, 'promote', { wave: 'all' });
    const { status } = await testApp.ended(rollout);
    assert.equal(status?.outcome, 'Succeeded', status?.message);
    await testApp.serves('v2');
  },
);

withOnePod(
  'a refused edit is degraded, and the retry action retries it without writing to the source',
  async (testApp) => {
    const refused = await testApp.rollOut(appConfig('v2', { refuse: 'no such backend' }));
    const rollout = refused.spec.rollout ?? 0;
    await assertHealth(
      await policyOf(testApp),
      { argoCd: 'Degraded', kstatus: 'Failed' },
      /no such backend/,
    );
    await assertCondition(testApp, 'Stalled');
    await assertHealth(refused, { argoCd: 'Degraded' }, /no such backend/);
    assert.deepEqual(await enabled(refused), ['retry']);
    await runAction(testApp, rollout, 'retry', { reason: 'it is there now' });
    assert.equal(
      (await testApp.ended(rollout + 1)).spec.reason.replace(/field manager [^ :]+/, 'somebody'),
      'retried by somebody: it is there now',
    );
    const source = JSON.parse(
      await kubectl([
        'get',
        'configmap',
        'web-config',
        '-n',
        testApp.namespace,
        '-o',
        'json',
        '--show-managed-fields',
      ]),
    );
    const managers = (source.metadata.managedFields as readonly { readonly manager: string }[]).map(
      ({ manager }) => manager,
    );
    assert.deepEqual([...new Set(managers)], ['kubectl-client-side-apply']);
  },
);

withTwoPods('the abort action rolls back and leaves the policy degraded', async (testApp) => {
  await testApp.patch({ waves: waves('1h') });
  const rollout = await startRollout(testApp, 'v2', /is baking/);
  await runAction(testApp, rollout, 'abort', { reason: 'wrong cluster' });
  const aborted = await testApp.ended(rollout);
  assert.equal(aborted.status?.outcome, 'Aborted');
  await assertHealth(aborted, { argoCd: 'Degraded' }, /wrong cluster/);
  await assertHealth(
    await policyOf(testApp),
    { argoCd: 'Degraded', kstatus: 'Failed' },
    /wrong cluster/,
  );
  await testApp.serves('v1');
});

withOnePod('a frozen or paused policy with a pending edit is suspended', async (testApp) => {
  await kubectl(['annotate', 'ns', testApp.namespace, 'fleetreload.dev/freeze=the audit is on']);
  await testApp.edit(appConfig('v2'));
  await testApp.until('it is frozen', ({ message }) => /the audit is on/.test(message ?? ''));
  await assertHealth(
    await policyOf(testApp),
    { argoCd: 'Suspended', kstatus: 'InProgress' },
    /frozen: the audit is on/,
  );

  await patchAsArgoCd('rp', 'web', testApp, await action('pause', await policyOf(testApp)));
  await kubectl(['annotate', 'ns', testApp.namespace, 'fleetreload.dev/freeze-']);
  await testApp.until('it is paused', ({ message }) => /the policy is paused/.test(message ?? ''));
  const paused = await policyOf(testApp);
  await assertHealth(
    paused,
    { argoCd: 'Suspended', kstatus: 'InProgress' },
    /the policy is paused/,
  );
  assert.deepEqual(await enabled(paused), ['resume']);
  await testApp.patch({ waves: [{ upTo: '100%', bake: '0s' }] });
  const next = (testApp.status().rollout ?? 0) + 1;
  await patchAsArgoCd('rp', 'web', testApp, await action('resume', await policyOf(testApp)));
  assert.equal((await testApp.ended(next)).status?.outcome, 'Succeeded');
});

withOnePod('a misconfigured policy is degraded', async (testApp) => {
  await testApp.patch({
    windows: [{ cron: '0 2 31 2 *', duration: '1h', timeZone: 'Europe/Nowhere' }],
  });
  await testApp.edit(appConfig('v2'));
  await testApp.until('it is stalled', ({ phase }) => phase === 'Degraded');
  await assertHealth(
    await policyOf(testApp),
    { argoCd: 'Degraded', kstatus: 'Failed' },
    /Europe\/Nowhere/,
  );
});

withoutPods('a refused request is degraded', async (testApp) => {
  const name = await createRequest(testApp, {
    action: 'Undo',
    revision: '0123456789abcdef',
    reason: 'just so',
  });
  await assertHealth(await untilAnswered(testApp, name), { argoCd: 'Degraded' }, /^refused: /);
});

// The default install has no such CRD, so the first status is the default of its schema.
test('an ExternalConfig is healthy only after a copy for its present spec', async () => {
  const created = {
    apiVersion: API_VERSION,
    kind: 'ExternalConfig',
    metadata: { name: 'web', namespace: 'shop', generation: 1 },
    spec: { to: { configMap: { name: 'web' } } },
    status: externalConfigKind.status?.parse(undefined),
  } as ExternalConfig;
  const afterPoll = (result: Copied | Refused, generation = 1) => ({
    ...created,
    metadata: { ...created.metadata, generation },
    status: statusAfter(created, result, 0),
  });
  const copied = { kind: 'copied', content: null } as Copied;
  const silent = refusal('Unreachable', 'no answer');
  const inProgress = { argoCd: 'Progressing', kstatus: 'InProgress' };
  await assertHealth(created, inProgress, /not copied it yet/);
  await assertHealth(afterPoll(copied), { argoCd: 'Healthy', kstatus: 'Current' }, /in sync/);
  await assertHealth(afterPoll(copied, 2), inProgress, /not copied it yet/);
  await assertHealth(afterPoll(silent), { argoCd: 'Degraded', kstatus: 'InProgress' }, /no answer/);
});

story(
  'helm --wait succeeds once a policy is stable, and fails for a misconfigured policy',
  async ({ namespace }) => {
    await makeAnew(namespace);
    const chart = mkdtempSync(join(tmpdir(), 'a-chart-'));
    const helm = (verb: string, ...args: readonly string[]) =>
      onCluster('helm', verb, 'shop', chart, '-n', namespace, '--wait', ...args);
    try {
      mkdirSync(join(chart, 'templates'));
      writeFileSync(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: shop\nversion: 0.1.0\n');
      writeFileSync(join(chart, 'templates/shop.yaml'), CHART_TEMPLATE);
      await helm('install', '--timeout=60s');
      await kubectl(['wait', '-n', namespace, 'rp/shop', '--for=condition=Ready', '--timeout=1s']);
      await assert.rejects(
        helm('upgrade', '--timeout=10s', '--set', 'version=v2,zone=Europe/Nowhere'),
        /shop.*(Failed|Europe\/Nowhere)/s,
      );
    } finally {
      rmSync(chart, { recursive: true });
    }
  },
);

story(
  'the API server stores each object of our chart as it was rendered, so Argo CD finds no difference',
  async () => {
    const manifest = await onCluster('helm', 'get', 'manifest', 'fleet-reload', '-n', SYSTEM);
    const rendered = parseAllDocuments(manifest).flatMap(
      (document) => (document.toJS() as object | null) ?? [],
    );
    const { items } = JSON.parse(await kubectl(['get', '-f', '-', '-o', 'json'], manifest)) as {
      readonly items: readonly object[];
    };
    assert.ok(rendered.length > 10);
    assert.deepEqual(
      rendered.flatMap((object, i) => differences(object, items[i], `${i}`)),
      [],
    );
  },
);

/** The paths at which `stored` lacks a field of `rendered`, or has another value. */
function differences(rendered: unknown, stored: unknown, path: string): readonly string[] {
  if (typeof rendered !== 'object' || rendered === null) return rendered === stored ? [] : [path];
  if (typeof stored !== 'object' || stored === null) return [path];
  return Object.entries(rendered).flatMap(([key, value]) =>
    differences(value, (stored as Record<string, unknown>)[key], `${path}.${key}`),
  );
}

story('the documented command adds the scripts to argocd-cm', async ({ namespace }) => {
  await makeAnew(namespace);
  await kubectl([
    'create',
    'configmap',
    'argocd-cm',
    '-n',
    namespace,
    '--from-literal=url=https://argocd.example.com',
  ]);
  await kubectl(['patch', 'configmap', 'argocd-cm', '-n', namespace, '--patch-file', ARGO_CD_FILE]);
  const { data } = JSON.parse(
    await kubectl(['get', 'configmap', 'argocd-cm', '-n', namespace, '-o', 'json']),
  ) as { readonly data: object };
  assert.deepEqual(data, {
    ...(parse(readFileSync(ARGO_CD_FILE, 'utf8')) as { readonly data: object }).data,
    url: 'https://argocd.example.com',
  });
});

withOnePod('Reloads survive when their policy is pruned', async (testApp) => {
  await testApp.patch({ waves: [{ upTo: '100%', bake: '0s' }] });
  for (const version of ['v2', 'v3']) await testApp.rollOut(appConfig(version));
  const names = async () =>
    (await kubectl(['get', 'rl', '-n', testApp.namespace, '-o', 'name'])).trim().split('\n');
  const before = await names();
  const uid = (await policyOf(testApp)).metadata.uid;
  await kubectl([
    'delete',
    'rp',
    'web',
    '-n',
    testApp.namespace,
    '--cascade=foreground',
    '--timeout=30s',
  ]);
  const owners = 'jsonpath={.items[*].metadata.ownerReferences[*].uid}';
  await until(
    'no Reload is owned by it any more',
    async () =>
      !(await kubectl(['get', 'rl', '-n', testApp.namespace, '-o', owners])).includes(uid),
    60_000,
  );
  await stays('all of them are there', async () => (await names()).length === before.length, 1000);
});

const CHART_TEMPLATE = `
apiVersion: v1
kind: ConfigMap
metadata: { name: shop-config }
data: { version: {{ .Values.version | default "v1" }} }
---
apiVersion: fleetreload.dev/v1alpha1
kind: ReloadPolicy
metadata: { name: shop }
spec:
  sources: [{ configMap: { name: shop-config } }]
  targets: { selector: { matchLabels: { app: shop } } }
  handle: { http: { port: 8080, path: /-/reload } }
  windows: [{ cron: "0 0 * * *", duration: 24h, timeZone: {{ .Values.zone | default "Europe/Berlin" }} }]
`;

function waves(bake: string) {
  return [
    { upTo: 1, bake },
    { upTo: '100%', bake: '0s', approval: 'Required' },
  ];
}

async function assertHealth(
  object: { readonly kind: string },
  expected: Partial<Seen>,
  message: RegExp,
): Promise<void> {
  const { message: actualMessage, kstatus, argoCd } = await seen(object);
  assert.deepEqual({ argoCd, ...(expected.kstatus && { kstatus }) }, expected, actualMessage);
  assert.match(actualMessage, message);
}

/** Asserts with `kubectl wait` that the condition is already true. */
async function assertCondition({ namespace }: TestApp, condition: string): Promise<void> {
  await kubectl([
    'wait',
    '-n',
    namespace,
    'rp/web',
    `--for=condition=${condition}`,
    '--timeout=1s',
  ]);
}

async function startRollout(testApp: TestApp, version: string, message: RegExp): Promise<number> {
  const rollout = (testApp.status().rollout ?? 0) + 1;
  await testApp.edit(appConfig(version));
  await testApp.until(
    `rollout ${rollout} says ${message}`,
    (it) => it.rollout === rollout && message.test(it.message ?? ''),
  );
  await until(`web-${rollout} is there`, async () => (await testApp.reload(rollout)) !== null);
  return rollout;
}

/** Runs an action as Argo CD does: it creates the object that the script returns. */
async function runAction(
  testApp: TestApp,
  rollout: number,
  name: string,
  parameters: Parameters = {},
): Promise<void> {
  const reload = await reloadOf(testApp, rollout);
  assert.ok((await enabled(reload)).includes(name), `${name} is in the menu`);
  const request = JSON.stringify(await createdBy(name, reload, parameters));
  await kubectl(['create', '--field-manager=argocd-server', '-f', '-'], request);
}

async function patchAsArgoCd(
  kind: string,
  name: string,
  { namespace }: TestApp,
  patch: object,
): Promise<void> {
  const manager = '--field-manager=argocd-server';
  await kubectl([
    'patch',
    kind,
    name,
    '-n',
    namespace,
    '--type=merge',
    manager,
    '-p',
    JSON.stringify(patch),
  ]);
}

async function policyOf({ namespace }: TestApp): Promise<ReloadPolicy> {
  return JSON.parse(
    await kubectl(['get', 'rp', 'web', '-n', namespace, '-o', 'json', '--show-managed-fields']),
  ) as ReloadPolicy;
}

async function reloadOf({ namespace }: TestApp, rollout: number): Promise<Reload> {
  return JSON.parse(
    await kubectl([
      'get',
      'rl',
      `web-${rollout}`,
      '-n',
      namespace,
      '-o',
      'json',
      '--show-managed-fields',
    ]),
  ) as Reload;
}
