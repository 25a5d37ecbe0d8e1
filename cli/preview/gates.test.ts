/** Tests how the plugin measures gates before a rollout, through the API server's proxy. */

import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import type { Kube } from '../../lib/kube/client.ts';
import { refusalOf } from '../../lib/kube/errors.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { aPolicy, healthy } from '../testing/objects.ts';
import { previewGates } from './gates.ts';

const PODS = `/api/v1/namespaces/shop/pods`;
const pod = (name: string, managed = true) =>
  ({ uid: `uid-${name}`, name, managed, ip: '10.0.0.1' }) as Pod;
const health = { name: 'health', port: 8080, path: '/healthz?full', expect: { matches: '^ok$' } };
const errors = (address: string, more: object = {}) => ({
  name: 'errors',
  prometheus: { address, query: 'e', ...more },
  max: '0.01',
});
const vector = (...values: readonly string[]) =>
  JSON.stringify({
    status: 'success',
    data: { resultType: 'vector', result: values.map((value) => ({ value: [0, value] })) },
  });

/**
 * A fake API server that answers by path. A string is the body, and a number is an error status.
 * Any other path is forbidden.
 */
function api(answers: Readonly<Record<string, string | number>>): Kube {
  const watch: Kube['watch'] = async (path) => {
    const answer = answers[path];
    if (typeof answer === 'string') return Readable.from([Buffer.from(answer)]);
    if (answer !== undefined) throw refusalOf(`WATCH ${path}`, answer, null);
    const message = `pods "${path.split('/')[6]}" is forbidden`;
    throw refusalOf(`WATCH ${path}`, 403, {
      kind: 'Status',
      code: 403,
      reason: 'Forbidden',
      message,
      details: { name: 'it' },
    });
  };
  return { watch } as Kube;
}

const QUERY = 'proxy/api/v1/query?query=e&timeout=10s';

for (const [gates, answers, expected, why] of [
  [
    { http: [health] },
    { [`${PODS}/a:8080/proxy/healthz?full`]: 'ok\n', [`${PODS}/b:8080/proxy/healthz?full`]: 'ok' },
    'is passing now on 2 pods',
    'each pod is asked through the API server',
  ],
  [
    { http: [health] },
    {
      [`${PODS}/a:8080/proxy/healthz?full`]: 'ok',
      [`${PODS}/b:8080/proxy/healthz?full`]: 'warming',
    },
    'is failing now: b:8080/healthz?full answered "warming", which does not match',
    'one pod returns an unexpected body',
  ],
  [
    { http: [{ ...health, scheme: 'HTTPS' }] },
    {
      [`${PODS}/https:a:8080/proxy/healthz?full`]: 'ok',
      [`${PODS}/https:b:8080/proxy/healthz?full`]: 500,
    },
    'is failing now: b:8080/healthz?full answered 500',
    'one pod returns an error over HTTPS',
  ],
  [
    { http: [health] },
    { [`${PODS}/a:8080/proxy/healthz?full`]: 'ok', [`${PODS}/b:8080/proxy/healthz?full`]: 503 },
    'is failing now: b:8080/healthz?full answered 503',
    "a pod's 503 is not mistaken for an API server outage",
  ],
  [
    { http: [health] },
    {},
    'cannot be measured from here: pods "a:8080" is forbidden',
    'the user may not proxy to the pod',
  ],
  [
    { metrics: [errors('http://prometheus.monitoring:9090')] },
    { [`/api/v1/namespaces/monitoring/services/prometheus:9090/${QUERY}`]: vector('0.002', '0') },
    '0.002, 0 now, and must be at most 0.01',
    'its Prometheus is in the cluster',
  ],
  [
    {
      metrics: [
        errors('https://prometheus.monitoring.svc', {
          ca: { secret: { name: 'ca', key: 'ca.crt' } },
        }),
      ],
    },
    { [`/api/v1/namespaces/monitoring/services/https:prometheus:443/${QUERY}`]: vector('0.5') },
    'is failing now: 0.5 is above 0.01',
    'its Prometheus is queried over TLS through the API server',
  ],
  [
    { metrics: [errors('https://prometheus.example.com')] },
    {},
    'only the operator can measure it: prometheus.example.com is outside of the cluster; in its last bake: Pass, holds',
    'its Prometheus is not in the cluster',
  ],
  [
    {
      metrics: [
        errors('http://prometheus.monitoring', {
          token: { secret: { name: 'token', key: 'token' } },
        }),
      ],
    },
    {},
    'only the operator can measure it: it has the token in Secret token; in its last bake: Pass, holds',
    'it needs a token',
  ],
  [
    { job: { template: { spec: {} } } },
    {},
    'it is measured only during a bake',
    'a preview does not run a Job',
  ],
] as const)
  test(`a gate's preview is "${expected}": ${why}`, async () => {
    const policy = aPolicy(
      { ...healthy, gates: [{ name: 'errors', verdict: 'Pass', message: 'holds' }] },
      'web',
      { gates },
    );
    const [gate, ...more] = await previewGates(api(answers), policy, [
      pod('a'),
      pod('b'),
      pod('no-sidecar', false),
    ]);
    assert.deepEqual(
      [gate?.result, more.map(({ result }) => result)],
      [expected, ['pods with the edit must not fail more requests than pods on stable']],
    );
  });

test('no request is sent if no pod has an IP address yet', async () => {
  const policy = aPolicy(healthy, 'web', {
    gates: { http: [health], errors: { mode: 'Disabled' } },
  });
  assert.deepEqual(await previewGates(api({}), policy, [{ ...pod('a'), ip: null }]), [
    { name: 'health', result: 'there is no pod to ask now' },
  ]);
});

test('pods without a sidecar are checked if the policy replaces pods', async () => {
  const policy = aPolicy(healthy, 'web', { handle: { restart: {} }, gates: { http: [health] } });
  const previews = await previewGates(
    api({ [`${PODS}/a:8080/proxy/healthz?full`]: 'ok' }),
    policy,
    [pod('a', false)],
  );
  assert.equal(previews.find(({ name }) => name === 'health')?.result, 'is passing now on 1 pod');
});
