/**
 * Edits that keep the probes green, and make requests fail. The policies have no gate but the
 * default one, or the one that the docs advise.
 *
 * The app's config sets how it answers `/orders`: `failing` is the share of requests that fail,
 * `status` is the response code, and `delayMs` is the latency. `/orders?outage` fails with any
 * config.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { before, suite } from 'node:test';
import { parse } from 'yaml';
import { GATED_KIND, gated } from '../../support/gated-kind.ts';
import { importImage, kubectl } from '../../support/kubectl.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { plugin } from '../../support/plugin.ts';
import { prometheus } from '../../support/prometheus.ts';
import { ask } from '../../support/starting-workload.ts';
import { storiesOf } from '../../support/story.ts';
import type { TestApp } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

before(() => importImage('prometheus'));

const story = storiesOf(GATED_KIND);

const waves = (bake: string) => ({
  waves: [
    { upTo: 1, bake },
    { upTo: '100%', bake: '1s' },
  ],
});

/** Sends each pod 20 requests a second, until it is disposed. */
function sendOrders(testApp: TestApp, path = () => '/orders'): Disposable {
  return setInterval(
    () => testApp.pods().forEach(({ status }) => void ask(`http://${status?.podIP}:8080${path()}`)),
    50,
  );
}

/** Makes a bad edit, and returns the message of its rollback. */
async function refusal(testApp: TestApp, fault: object = { failing: 0.5 }): Promise<string> {
  const before = testApp.statuses().length;
  await testApp.edit(appConfig('v2', fault));
  await until(
    'the edit is refused',
    () => testApp.status().phase === 'Degraded' && testApp.status().outcome === 'RolledBack',
    300_000,
  );
  assert.ok(
    testApp
      .statuses()
      .slice(before)
      .every(({ wave = 1, candidateRevision }) => wave === 1 || !candidateRevision),
    'no second wave opened',
  );
  return testApp.status().message ?? '';
}

story(
  'with no gate written, an edit that fails requests is stopped by the access log, although its bake is short',
  async (testApp) => {
    using _ = sendOrders(testApp);
    await testApp.patch(waves('45s'));
    const table = async () => (await plugin(['status', '-n', testApp.namespace])).stdout;
    assert.match(await table(), /errors \(not tried yet\)/);
    // A severe fault is refused before the status can show any rates.
    const message = await refusal(testApp, { failing: 0.4 });
    assert.match(
      message,
      /gate errors: web-\S+ failed \d+ of \d+ requests \(\d+ %\)[;.] 1 pod on stable failed 0 of \d+, by the access log/,
    );
    assert.ok(
      testApp.statuses().some(({ gates }) => (gates?.[0]?.rates?.canary.length ?? 0) > 1),
      'the status showed the rates',
    );
    assert.match(await table(), /errors \(access log/);
    assert.doesNotMatch(await table(), /blind/);
  },
);

story(
  'the metrics gate of docs/guides/gates.md lets an app without errors pass, and stops an edit with errors',
  async (testApp) => {
    const [advised] = parse(
      /^apiVersion[^`]*/m.exec(readFileSync('docs/guides/gates.md', 'utf8'))?.[0] ?? '',
    ).spec.gates.metrics;
    const address = await prometheus(testApp.namespace);
    await gated(testApp, {
      errors: { mode: 'Disabled' },
      metrics: [{ ...advised, prometheus: { ...advised.prometheus, address }, interval: '2s' }],
    });
    using _ = sendOrders(testApp);
    await testApp.patch(waves('20s'));
    assert.equal((await testApp.rollOut(appConfig('v3'))).status?.outcome, 'Succeeded');
    assert.match(
      await refusal(testApp),
      /gate failed-orders: web-\S+ failed \d+ of \d+ requests .* by prometheus\.errors/,
    );
  },
);

const withReplicas = (replicas: number, bakes: string) =>
  storiesOf(
    nodeKind({ replicas, waves: bakes, maxUnavailable: 2, reloadMs: 0, source: 'ConfigMap' }),
  );
const onlyPodStory = withReplicas(1, '[{ upTo: 100%, bake: 40s }]');
const twoWaveStory = withReplicas(2, '[{ upTo: 1, bake: 30s }, { upTo: 100%, bake: 30s }]');
const silentAppStory = storiesOf({ ...GATED_KIND, first: appConfig('v1', { onlyCounts: true }) });

function waitForTraffic({ namespace }: TestApp): Promise<unknown> {
  const readLog = () => kubectl(['logs', '-n', namespace, 'deployment/web', '-c', 'app']);
  return until(
    'the log has requests',
    async () => (await readLog()).split('/orders').length > 100,
    120_000,
  );
}

function waitForMessage(testApp: TestApp, words: RegExp): Promise<unknown> {
  return until(
    `the status says ${words}`,
    () => {
      // The gates' figures of a success are only in its reason.
      const { message = '', reasons = [] } = testApp.status();
      return words.test([message, ...reasons.map(({ text }) => text)].join(' '));
    },
    300_000,
  );
}

suite('signals and baselines', { concurrency: true }, () => {
  twoWaveStory('a canary that answers 400 goes back after two intervals', async (testApp) => {
    using _ = sendOrders(testApp);
    assert.match(
      await refusal(testApp, { status: 400 }),
      /answered 400 to \d+ of \d+ requests \(100 %\)/,
    );
    const ofFirstTry = testApp.statuses().filter(({ rollout }) => rollout === 1);
    assert.ok(
      ofFirstTry.every(({ gates }) => gates?.[0]?.rates === undefined),
      'no third interval',
    );
  });

  silentAppStory(
    "a metrics page that nothing names is found on the probe's port",
    async (testApp) => {
      using _ = sendOrders(testApp);
      await testApp.patch(waves('45s'));
      assert.match(
        await refusal(testApp, { onlyCounts: true, failing: 1 }),
        /failed \d+ of \d+ requests .* by http_requests_total/,
      );
    },
  );

  twoWaveStory('a canary that answers slowly is refused', async (testApp) => {
    using _ = sendOrders(testApp);
    assert.match(await refusal(testApp, { delayMs: 900 }), /answered slowly to/);
  });

  twoWaveStory(
    'a slower edit passes, with a finding in its Reload and in wait',
    async (testApp) => {
      using _ = sendOrders(testApp);
      const { status } = await testApp.rollOut(appConfig('v2', { delayMs: 300 }));
      assert.deepEqual(
        [status?.outcome, status?.waves?.[0]?.finding],
        ['Succeeded', 'HigherLatency'],
      );
      assert.match(status?.message ?? '', /wave 1 passed with higher latency/);
      const waited = await plugin(['wait', 'web', '-n', testApp.namespace]);
      const { stdout, stderr } = waited;
      assert.equal(waited.status, 7);
      assert.match(stdout, /^web is up to date: .*higher latency/);
      assert.match(stderr, /250 to 500 ms/);
      assert.match(stderr, /web: wave 1 passed with higher latency/);
    },
  );

  twoWaveStory('a good edit says what each wave saw', async (testApp) => {
    using _ = sendOrders(testApp);
    await testApp.edit(appConfig('v2'));
    await waitForMessage(
      testApp,
      /wave 1, .* requests; errors like stable.*median latency.*wave 2, .* like before/,
    );
  });

  twoWaveStory('an idle canary is reported, and an idle workload goes back', async (testApp) => {
    const counter = { errors: 'errors_total', requests: 'requests_total', port: 8080 };
    await gated(testApp, { errors: { counter } });
    const orderFromStable = async (ip = '') => {
      if ((await GATED_KIND.serves(ip)) === 'v1') await ask(`http://${ip}:8080/orders`);
    };
    using _ = setInterval(
      () => testApp.pods().forEach(({ status }) => void orderFromStable(status?.podIP)),
      200,
    );
    await testApp.edit(appConfig('v2'));
    await waitForMessage(
      testApp,
      /Why: gate errors: 2 pods did almost no work: 0, against [\d,]+ before the change/,
    );
    assert.match(
      testApp.status().waves?.[0]?.gates ?? '',
      /not judged: web-\S+ did almost no work/,
    );
    await until('the pods are back', () => testApp.status().outcome === 'RolledBack');
  });

  onlyPodStory('an only pod that is far worse than before goes back', async (testApp) => {
    using _ = sendOrders(testApp);
    await waitForTraffic(testApp);
    assert.match(
      await refusal(testApp, { failing: 1 }),
      /\(100 %\)\. Before the change it was 0 %/,
    );
  });

  onlyPodStory('an outage that begins with an edit is not blamed on it', async (testApp) => {
    let path = '/orders';
    using _ = sendOrders(testApp, () => path);
    await waitForTraffic(testApp);
    await testApp.edit(appConfig('v2'));
    await until('the bake has begun', () => testApp.status().bakeStartTime !== undefined);
    path = '/orders?outage';
    await waitForMessage(testApp, /the rollback did not help/);
    await waitForMessage(testApp, /is stable: .*not judged: .* failed/);
  });
});

/**
 * Makes a pod log failures in an unknown format, depending on its version and on those of all pods.
 */
function sendStrangers(
  testApp: TestApp,
  fails: (own: string, all: string[]) => boolean,
): Disposable {
  const send = async () => {
    const ips = testApp.pods().map(({ status }) => status?.podIP ?? '');
    const versions = await Promise.all(ips.map((ip) => GATED_KIND.serves(ip)));
    const failing = ips.filter((_, i) => fails(versions[i] ?? '', versions));
    await Promise.all(failing.map((ip) => ask(`http://${ip}:8080/stranger`)));
  };
  return setInterval(() => void send(), 200);
}

suite('unknown formats', { concurrency: true }, () => {
  twoWaveStory('a log shape stops an edit, and only readers of logs see it', async (testApp) => {
    using _ = sendStrangers(testApp, (version) => version === 'v2');
    assert.match(await refusal(testApp, {}), /by log lines that say failure/);
    const inNamespace = ['-n', testApp.namespace];
    await until('the plugin quotes the shape', async () =>
      (await plugin(['get', 'web', ...inNamespace])).stdout.includes('like: peer <_> was refused'),
    );
    assert.doesNotMatch(
      await kubectl(['get', 'rp,reloads,events', '-o', 'json', ...inNamespace]),
      /swordfish/,
    );
  });

  const splits = (_own: string, all: string[]) => all.includes('v1') && all.includes('v2');

  twoWaveStory('an edit that splits a cluster goes back, and its advice works', async (testApp) => {
    using _ = sendStrangers(testApp, splits);
    await testApp.patch(waves('2m'));
    const advice = /all at once: run kubectl reload (.+) && kubectl reload (.+)$/;
    const message = await refusal(testApp, {});
    assert.match(message, advice);
    for (const command of advice.exec(message)?.slice(1) ?? []) await plugin(command.split(' '));
    await waitForMessage(testApp, /is stable: .*skipped the last bake/);
  });

  twoWaveStory('an edit that has split a cluster passes as an urgent one', async (testApp) => {
    using _ = sendStrangers(testApp, splits);
    await testApp.patch(waves('2m'));
    assert.match(await refusal(testApp, {}), /pods on stable fail like the canary/);
    const inNamespace = ['-n', testApp.namespace];
    await kubectl(['annotate', 'cm/web-config', 'fleetreload.dev/urgent=split', ...inNamespace]);
    await plugin(['retry', 'web', '--reason=split', ...inNamespace]);
    await waitForMessage(testApp, /is stable: .*urgent/);
  });
});
