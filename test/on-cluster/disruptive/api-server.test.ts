/** A watch of ours, while the API server is killed and started again. */

import assert from 'node:assert/strict';
import type { KubeObject } from '../../../lib/kube/client.ts';
import { isExpired } from '../../../lib/kube/errors.ts';
import { reflect } from '../../../lib/kube/reflector.ts';
import { eventsOf } from '../../../lib/kube/watch-events.ts';
import { eventually } from '../../support/api-user.ts';
import { onCluster } from '../../support/kubectl.ts';
import { story } from '../../support/story.ts';
import { makeAnew } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

story(
  'a restart of the API server causes no lost or spurious events',
  async ({ namespace, cluster: { kube, signal } }) => {
    const path = `/api/v1/namespaces/${namespace}/configmaps`;
    await makeAnew(namespace);
    const write = (n: string) =>
      kube.patch(
        `${path}/k`,
        { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'k' }, data: { n } },
        'apply',
      );
    const changes: string[] = [];
    const silent = () => {};
    const store = reflect({
      kube,
      path,
      query: { fieldSelector: 'metadata.name=k' },
      strip: ({ data }: KubeObject & { readonly data: { readonly n: string } }) => data.n,
      onChange: ({ kind, object }) => changes.push(`${kind} ${object}`),
      signal,
      log: { debug: silent, info: silent, warn: silent, error: silent },
      tuning: { maxBackoffMs: 500 },
    });
    await store.synced;
    await write('1');
    await until('the watch has the first value', () => store.get(`${namespace}/k`) === '1');
    await onCluster('kill', 'apiserver');
    try {
      await until('the watch fails', () => store.health().failing !== null);
    } finally {
      await onCluster('start', 'apiserver');
      await onCluster('wait');
    }
    await eventually(() => write('2'));
    await until('the watch has the second value', () => store.get(`${namespace}/k`) === '2');
    assert.deepEqual(changes, ['added 1', 'changed 2']);
    // The restarted API server cannot watch from a version before its start.
    const read = async () => {
      const old = { query: { resourceVersion: '1' }, signal: AbortSignal.timeout(10_000) };
      for await (const _ of eventsOf('WATCH', await kube.watch(path, old)))
        assert.fail('the watch got an event');
    };
    await assert.rejects(read(), isExpired);
  },
);
