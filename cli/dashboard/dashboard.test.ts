/** Tests the dashboard's HTTP server: live updates, actions, and access control. */

import assert from 'node:assert/strict';
import { request } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import { type TestContext, test } from 'node:test';
import timers from 'node:timers/promises';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { ReloadRequest } from '../../crds/reload-request.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { until } from '../../test/support/until.ts';
import type { Outcome } from '../terminal/outcome.ts';
import {
  aPolicy,
  aReload,
  CANDIDATE,
  healthy,
  pausedByUser,
  remembering,
  rolling,
  STABLE,
} from '../testing/objects.ts';
import { createDashboard, type PageUpdate } from './dashboard.ts';
import { POLL_INTERVAL_MS } from './live.ts';
import type { OfferedAction } from './offered-actions.ts';
import { type Api, aLog, aPod, apiWith } from './testing/api.ts';
import { aBakingShop } from './testing/shops.ts';

const POLICY = '/apis/fleetreload.dev/v1alpha1/namespaces/shop/reloadpolicies/web';

const sourcesAt = (revision: string) => [
  { kind: 'Secret' as const, name: 'web-tls', digest: revision },
  { kind: 'ConfigMap' as const, name: 'web-config', digest: revision },
];
const revisions = [STABLE, CANDIDATE].map((name) => ({ name, sources: sourcesAt(name) }));
const anImmutableCopy = (plural: string, name: string, text: string) => [
  `/api/v1/namespaces/shop/${plural}/${name}`,
  {
    metadata: { name },
    data: { key: plural === 'secrets' ? Buffer.from(text).toString('base64') : text },
  },
];
/** The fake API server's responses to GET requests, by path. */
const found = Object.fromEntries([
  anImmutableCopy('secrets', `web-tls-${STABLE}`, 'hunter2'),
  anImmutableCopy('secrets', `web-tls-${CANDIDATE}`, 'correct horse'),
  anImmutableCopy('configmaps', `web-config-${STABLE}`, 'workers 1'),
  anImmutableCopy('configmaps', `web-config-${CANDIDATE}`, 'workers 2'),
  ['/api/v1/namespaces/shop', { metadata: { name: 'shop' } }],
]) as Readonly<Record<string, object>>;

async function startDashboard(t: TestContext, api: Api, { canAct = false } = {}) {
  const ended = new AbortController();
  t.after(() => ended.abort());
  const { url, port } = await createDashboard(api, 'shop', {
    port: 0,
    canAct,
    signal: ended.signal,
  });
  const authorization = `Bearer ${new URLSearchParams(new URL(url).hash.slice(1)).get('token')}`;
  return { port, authorization, baseUrl: `http://127.0.0.1:${port}` };
}

const shop = () =>
  apiWith(
    {
      reloadpolicies: [aPolicy({ ...rolling, revisions })],
      reloads: [aReload(7)],
      pods: [aPod('web-a'), aPod('web-b')],
    },
    {
      found: { ...found, [POLICY]: aPolicy(rolling) },
      logs: (pod) => (pod === 'web-a' ? aLog(CANDIDATE, '7.1') : aLog(STABLE, '6.1')),
    },
  );

/** Yields the updates that the page receives from /live, which sends one line of JSON for each. */
async function* streamUpdates({
  baseUrl,
  authorization,
}: {
  readonly baseUrl: string;
  readonly authorization: string;
}): AsyncGenerator<PageUpdate> {
  const { body } = await fetch(`${baseUrl}/live`, { headers: { authorization } });
  assert.ok(body);
  let rest = '';
  for await (const text of body.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + text).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) yield JSON.parse(line) as PageUpdate;
  }
}

test('the page receives the revision of each pod', async (t) => {
  for await (const { policies } of streamUpdates(await startDashboard(t, shop()))) {
    const pods = policies[0]?.pods ?? [];
    if (
      typeof pods !== 'string' &&
      pods.map(({ revision }) => revision).join(' ') === `${CANDIDATE} ${STABLE}`
    )
      return;
  }
  assert.fail('the stream has ended');
});

test('the page receives 3,000 pods without a pause between log reads', async (t) => {
  const api = aBakingShop(3000);
  const logsRead = new Set<string>();
  const { watch } = api.kube;
  t.mock.method(api.kube, 'watch', (...call: Parameters<typeof watch>) => {
    if (call[0].endsWith('/log')) logsRead.add(call[0]);
    return watch(...call);
  });
  const logsReadAtPauses: number[] = [];
  onPause(t, () => logsReadAtPauses.push(logsRead.size));
  for await (const { policies } of streamUpdates(await startDashboard(t, api))) {
    const pods = policies.find(({ name }) => name === 'web')?.pods ?? '';
    if (
      typeof pods !== 'string' &&
      pods.filter(({ revision }) => revision !== '').length === 3000
    ) {
      await until('the dashboard pauses at the end', () => logsReadAtPauses.includes(3000));
      return assert.deepEqual(
        logsReadAtPauses.filter((count) => count > 0 && count < 3000),
        [],
      );
    }
  }
  assert.fail('the stream has ended');
});

/** Calls `listener` whenever the dashboard begins its pause between two reads of logs. */
function onPause(t: TestContext, listener: () => void): void {
  const sleep = timers.setTimeout;
  const spy = t.mock.method(timers, 'setTimeout', (...call: Parameters<typeof sleep>) => {
    if (call[0] === POLL_INTERVAL_MS) listener();
    return sleep(...call);
  });
  syncBuiltinESMExports();
  t.after(() => {
    spy.mock.restore();
    syncBuiltinESMExports();
  });
}

test('a change in the cluster is pushed to the page', async (t) => {
  const api = shop();
  let hasChanged = false;
  for await (const { policies } of streamUpdates(await startDashboard(t, api))) {
    if (policies[0]?.message === 'alice paused it') return;
    if (policies.length === 0 || hasChanged) continue;
    api.change('reloadpolicies', aPolicy({ ...rolling, message: 'alice paused it' }));
    hasChanged = true;
  }
  assert.fail('the stream has ended');
});

test('the page receives only the name and sizes of a Secret', async (t) => {
  const { baseUrl, authorization } = await startDashboard(t, shop());
  const diff = `${baseUrl}/diff?namespace=shop&policy=web&rollout=7`;
  const answer = async () => await (await fetch(diff, { headers: { authorization } })).text();
  let text = await answer();
  // The dashboard may not have listed the policies yet.
  while (text.includes('there is no ReloadPolicy')) text = await answer();
  assert.match(text, /Secret web-tls, key: changed, 7 → 13 bytes/);
  assert.match(text, /{"kind":"green","text":"\+ workers 2"/);
  assert.doesNotMatch(text, /hunter2|correct horse/);
});

/** The diff of an edit that has no rollout yet. kustomize has given the ConfigMap a new name. */
async function readPendingDiff(t: TestContext, mayReadSecrets: boolean): Promise<string> {
  const observedSources = [
    { kind: 'Secret' as const, name: 'web-tls', resourceVersion: '2' },
    { kind: 'ConfigMap' as const, name: 'web-config-7c8d9bk4t2', resourceVersion: '2' },
  ];
  const status = { ...healthy, revisions: revisions.slice(0, 1), observedSources };
  const sources = [{ configMap: { name: 'web-config' } }, { secret: { name: 'web-tls' } }];
  const live = Object.fromEntries([
    anImmutableCopy('secrets', 'web-tls', 'correct horse'),
    anImmutableCopy('configmaps', 'web-config-7c8d9bk4t2', 'workers 2'),
  ]);
  const api = apiWith(
    { reloadpolicies: [aPolicy(status, 'web', { sources })], reloads: [], pods: [] },
    { found: { ...found, ...live } },
  );
  const get = <T>(path: string) =>
    !mayReadSecrets && path.includes('/secrets/')
      ? Promise.reject(new KubeError('forbidden', { status: 403, reason: 'Forbidden' }))
      : api.kube.get<T>(path);
  const dashboard = await startDashboard(t, { ...api, kube: { ...api.kube, get } });
  await streamUpdates(dashboard).next();
  const headers = { authorization: dashboard.authorization };
  const url = `${dashboard.baseUrl}/pending-diff?namespace=shop&policy=web`;
  return await (await fetch(url, { headers })).text();
}

test('the diff of a queued edit has the changed lines, and no content of a Secret', async (t) => {
  const text = await readPendingDiff(t, true);
  assert.match(text, /ConfigMap web-config, key: changed.*- workers 1.*\+ workers 2/);
  assert.match(text, /Secret web-tls, key: changed, 7 → 13 bytes/);
  assert.doesNotMatch(text, /hunter2|correct horse/);
});

test('a user who may not read Secrets sees the queued edit of a ConfigMap', async (t) => {
  assert.match(await readPendingDiff(t, false), /\+ workers 2.*Secrets are not compared/);
});

test('the diff of an unknown rollout says so', async (t) => {
  const reloadpolicies = [aPolicy({ ...rolling, revisions })];
  const { baseUrl, authorization } = await startDashboard(
    t,
    apiWith({ reloadpolicies, reloads: [], pods: [] }),
  );
  const diff = `${baseUrl}/diff?namespace=shop&policy=web&rollout=3`;
  await until('the unknown rollout is named', async () => {
    const response = await fetch(diff, { headers: { authorization } });
    return (await response.text()).includes('rollout 3 is not recorded');
  });
});

/** Waits until the action `name` is available, and returns a function that presses its button. */
async function waitForButton(
  { baseUrl, authorization }: { readonly baseUrl: string; readonly authorization: string },
  name: string,
) {
  const headers = { authorization };
  let action: OfferedAction | undefined;
  await until(`${name} is offered`, async () => {
    const actions = (await (
      await fetch(`${baseUrl}/actions?namespace=shop&policy=web`, { headers })
    ).json()) as readonly OfferedAction[];
    action = actions.find((it) => it.name === name && it.whyUnavailable === null);
    return action !== undefined;
  });
  return async (changed: object = {}) => {
    const body = JSON.stringify({
      namespace: 'shop',
      policy: 'web',
      ...action,
      why: '',
      ...changed,
    });
    return (await (
      await fetch(`${baseUrl}/act`, { method: 'POST', headers, body })
    ).json()) as Outcome;
  };
}

test('only the action that the user confirmed is performed', async (t) => {
  const api = shop();
  const press = await waitForButton(await startDashboard(t, api, { canAct: true }), 'freeze');
  assert.match(
    (await press({ effect: 'Wave 2 opens.' })).stderr.join(),
    /Nothing was done: check it and try again/,
  );
  assert.deepEqual(api.writes, []);
  assert.match((await press({ why: '--all of it' })).stdout, /^shop is frozen/);
  const annotations = { 'fleetreload.dev/freeze': '--all of it' };
  assert.deepEqual(api.writes, [['/api/v1/namespaces/shop', { metadata: { annotations } }]]);
});

/** Wave 2 waits for approval. */
const waiting: ReloadPolicyStatus = {
  ...rolling,
  wave: 1,
  waves: rolling.waves?.slice(0, 1),
  reasons: [{ reason: 'AwaitingApproval', wave: 2, waves: 3 }],
};

// The watch still shows rollout 7, but a GET of the policy already returns rollout 8.
for (const name of ['approve', 'promote', 'pause', 'abort'])
  for (const [title, next] of [
    ['a rollout of another revision', { rollout: 8, candidateRevision: 'aa01d2e4b6a83f2a' }],
    ['another rollout of the same revision', { rollout: 8 }],
  ] as const)
    test(`${name} does not affect ${title}, even if the watch is lagging`, async (t) => {
      const api = apiWith(
        { reloadpolicies: [aPolicy(waiting)], reloads: [aReload(7)], pods: [] },
        { found: { [POLICY]: aPolicy({ ...waiting, ...next }) } },
      );
      const press = await waitForButton(await startDashboard(t, api, { canAct: true }), name);
      const { stderr } = await press();
      assert.deepEqual(api.writes, []);
      assert.match(stderr.join(), /Nothing was done: check it and try again/);
    });

test('a rollout that begins between the check and the command is not promoted', async (t) => {
  let reads = 0;
  const changingPolicy = {
    get [POLICY]() {
      reads += 1;
      return aPolicy({ ...waiting, rollout: reads === 1 ? 7 : 8 });
    },
  };
  const api = apiWith(
    { reloadpolicies: [aPolicy(waiting)], reloads: [aReload(7)], pods: [] },
    { found: changingPolicy },
  );
  await (await waitForButton(await startDashboard(t, api, { canAct: true }), 'promote'))();
  assert.deepEqual(
    api.writes.map(([, body]) => (body as ReloadRequest).spec.rollout),
    [7],
  );
});

for (const [name, expected] of [
  ['resume', /^web-7 is resumed/],
  ['unfreeze', /^shop is no longer frozen/],
] as const)
  test(`${name} takes no reason, but still works if one is sent`, async (t) => {
    const paused = aPolicy(pausedByUser);
    const frozen = {
      metadata: { name: 'shop', annotations: { 'fleetreload.dev/freeze': 'audit' } },
    };
    const api = apiWith(
      { reloadpolicies: [paused], reloads: [aReload(7)], pods: [] },
      {
        found: { [POLICY]: paused, '/api/v1/namespaces/shop': frozen },
      },
    );
    const outcome = await (
      await waitForButton(await startDashboard(t, api, { canAct: true }), name)
    )({ why: 'all is well' });
    assert.match(outcome.stdout, expected);
  });

test('a retry with a reason of only spaces says that it needs one', async (t) => {
  const failure = { reason: 'PodRefused', message: 'web-b refused it' } as const;
  const failed = aPolicy({ ...rolling, ...remembering({ failed: failure }) });
  const api = apiWith(
    { reloadpolicies: [failed], reloads: [], pods: [] },
    { found: { [POLICY]: failed } },
  );
  const press = await waitForButton(await startDashboard(t, api, { canAct: true }), 'retry');
  assert.deepEqual((await press({ why: '  ' })).stderr, ['retry needs a reason']);
  assert.deepEqual(api.writes, []);
});

test('actions are disabled without --actions', async (t) => {
  const { baseUrl, authorization } = await startDashboard(t, shop());
  assert.equal(
    (await fetch(`${baseUrl}/act`, { method: 'POST', headers: { authorization }, body: '{}' }))
      .status,
    404,
  );
});

for (const [title, headers, status] of [
  ['the page itself', {}, 200],
  ['the page opened as localhost', { host: 'localhost:PORT' }, 200],
  ['a request without the token', { authorization: '' }, 401],
  ['a request with the wrong token', { authorization: 'Bearer x' }, 401],
  ['another website', { origin: 'https://evil.example' }, 403],
  ['another port of this machine', { origin: 'http://127.0.0.1:1' }, 403],
  ['a website whose name points to this machine', { host: 'evil.example:PORT' }, 403],
] as const)
  test(`${title} gets ${status}`, async (t) => {
    const { port, authorization } = await startDashboard(t, shop());
    const withPort = Object.fromEntries(
      Object.entries(headers).map(([name, value]) => [name, value.replace('PORT', String(port))]),
    );
    const actualStatus = await new Promise((resolve, reject) => {
      request(
        { host: '127.0.0.1', port, path: '/live', headers: { authorization, ...withPort } },
        (response) => {
          resolve(response.statusCode);
          response.destroy();
        },
      )
        .on('error', reject)
        .end();
    });
    assert.equal(actualStatus, status);
  });

test('the page loads no external resources and cannot be embedded', async (t) => {
  const { baseUrl } = await startDashboard(t, shop());
  const page = await fetch(baseUrl);
  assert.match(
    page.headers.get('content-security-policy') ?? '',
    /default-src 'none'.*frame-ancestors 'none'/,
  );
  for (const [, path = ''] of (await page.text()).matchAll(/(?:src|href)="([^"#]+)"/g)) {
    assert.match(path, /^\/\w+\.\w+$/);
    assert.equal((await fetch(baseUrl + path)).status, 200, path);
  }
});

test('a page that is loaded again gets the rights that the user has now', async (t) => {
  const api = shop();
  let allowed = false;
  t.mock.method(api.kube, 'create', async () => ({ status: { allowed } }));
  const dashboard = await startDashboard(t, api, { canAct: true });
  const loadPage = async () => {
    for await (const { policies } of streamUpdates(dashboard)) if (policies.length > 0) break;
    const { baseUrl, authorization } = dashboard;
    const url = `${baseUrl}/actions?namespace=shop&policy=web`;
    const response = await fetch(url, { headers: { authorization } });
    return new Set(((await response.json()) as OfferedAction[]).map((it) => it.hasRight));
  };
  assert.deepEqual(await loadPage(), new Set([false]));
  allowed = true;
  assert.deepEqual(await loadPage(), new Set([true]));
});
