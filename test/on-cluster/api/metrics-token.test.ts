import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkScrapes } from '../../../cli/doctor/refused-scrapes.ts';
import { followMetricsToken } from '../../../lib/http/metrics-token.ts';
import { connect } from '../../../lib/kube/client.ts';
import { createScrapeReporter } from '../../../operator/report/refused-scrapes.ts';
import { makeAnew } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const log = { debug() {}, info() {}, warn() {}, error() {} };

test('all programs get one metrics token, and another when its Secret is deleted', async (t) => {
  const namespace = 'metrics-token';
  await makeAnew(namespace);
  const kube = await connect({ version: 'test' });
  const stop = new AbortController();
  t.after(() => (stop.abort(), kube.close()));
  const options = { metricsToken: null, metricsSecret: 'scrape' };
  const programs = (['read', 'create', 'create'] as const).map((role) =>
    followMetricsToken(options, { kube, namespace, log, signal: stop.signal }, role),
  );
  const tokens = () => new Set(programs.map((it) => (it === 'public' ? it : it())));
  assert.deepEqual(tokens(), new Set([null]));
  const agree = () => tokens().size === 1 && !tokens().has(null);
  await until('all have the token', agree);
  const [first = null] = tokens();
  assert.match(String(first), /^[-\w]{43}$/);
  await kube.remove(`/api/v1/namespaces/${namespace}/secrets/scrape`);
  await until('all have another token', () => agree() && !tokens().has(first));
});

test('doctor names a client without the token for ten minutes, and a flood makes one Event', async (t) => {
  const namespace = 'refused-scrapes';
  await makeAnew(namespace);
  const kube = await connect({ version: 'test' });
  t.after(() => kube.close());
  const now = Date.now();
  const check = (at: number) => checkScrapes(kube, { namespace, name: 'fleet-reload' }, at);
  assert.deepEqual(await check(now), []);
  const report = createScrapeReporter({ kube, namespace, identity: 'operator-0', log }, () => now);
  for (const address of ['::ffff:10.0.0.7', '10.0.0.8']) report(address);
  await until('doctor has a finding', async () => (await check(now)).length > 0);
  const [finding] = await check(now);
  assert.match(String(finding?.problem), /^10\.0\.0\.7 asked [^;]+fleet-reload-metrics-token/);
  assert.deepEqual(await check(now + 600_000), []);
});
