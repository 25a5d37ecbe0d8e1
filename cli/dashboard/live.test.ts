/** Tests that the dashboard does the work for all policies and pods no more often than it must. */

import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { Kube } from '../../lib/kube/client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { until } from '../../test/support/until.ts';
import { aPolicy, rolling } from '../testing/objects.ts';
import { createSite } from './dashboard.ts';
import { watchCluster } from './live.ts';
import { aPod, apiWith } from './testing/api.ts';

/** `watchPods` replaces the API server's answer to a watch of pods. */
function aShop(watchPods?: Kube['watch']): Kube {
  const { kube } = apiWith({ reloadpolicies: [aPolicy(rolling)], reloads: [], pods: [aPod('a')] });
  const watch: Kube['watch'] = (path, options) =>
    (watchPods && path.endsWith('/pods') ? watchPods : kube.watch)(path, options);
  return { ...kube, watch };
}

test('slow pods do not keep the policies from the page, and cause no update until all are there', async (t) => {
  const stream = new PassThrough();
  t.after(() => stream.destroy());
  const send = async (type: string, object: object) => {
    stream.write(`${JSON.stringify({ type, object })}\n`);
    await until('the event is read', () => stream.readableLength === 0);
    await setImmediate();
  };
  const kube = aShop(async () => stream);
  const live = watchCluster(kube, 'shop', t.signal, () => false);
  await until('the policies are known', live.isKnown);
  assert.equal(live.currentView().policies[0]?.pods, 'they are being listed');

  const onChange = t.mock.fn();
  const changed = live.changed().then(onChange);
  await send('ADDED', aPod('a'));
  assert.equal(onChange.mock.callCount(), 0);

  const annotations = { 'k8s.io/initial-events-end': 'true' };
  await send('BOOKMARK', { metadata: { resourceVersion: '5', annotations } });
  await changed;
  assert.equal(live.currentView().policies[0]?.pods.length, 1);
});

const refuse = () =>
  Promise.reject(new KubeError('forbidden', { status: 403, reason: 'Forbidden' }));

for (const [title, watchPods, lists] of [
  ['takes the pods from the watch', undefined, 0],
  ['lists the pods if the user may not watch them', refuse, 1],
] as const)
  test(`an explanation ${title}`, async (t) => {
    const kube = aShop(watchPods);
    const list = t.mock.method(kube, 'list');
    const { stream, getHandlers } = createSite({ kube }, 'shop', { port: 0, signal: t.signal });
    const disconnected = new AbortController();
    await stream?.(async (line) => {
      if (!line.includes('they are being listed')) disconnected.abort();
    }, disconnected.signal);

    const query = new URLSearchParams({ namespace: 'shop', policy: 'web' });
    assert.ok(await getHandlers.get('/explanation')?.(query));
    const paths = list.mock.calls.map((call) => call.arguments[0]);
    assert.equal(paths.filter((path) => path.endsWith('/pods')).length, lists);
  });
