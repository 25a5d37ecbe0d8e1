/** The operator's copies of a source: their names, their content and their number. */

import assert from 'node:assert/strict';
import { nullIf } from '../../../lib/kube/errors.ts';
import type { SourceData } from '../../../lib/sources/source-kinds.ts';
import { kubectl } from '../../support/kubectl.ts';
import { createStartingWorkload } from '../../support/starting-workload.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

story(
  'a forged copy is reported and reaches no new pod, and another namespace has other digests',
  async ({ namespace, cluster }) => {
    const [testApp, other] = await Promise.all([
      createStartingWorkload(namespace, { replicas: 1, smallest: true }, cluster),
      createStartingWorkload(`${namespace}-other`, { replicas: 0 }, cluster),
    ]);
    const [digest, guess] = [testApp, other].map(
      (it) => it.status().revisions?.[0]?.sources[0]?.digest,
    );
    assert.ok(digest && guess);
    assert.notEqual(digest, guess);

    const run = (...args: string[]) => kubectl([...args, '-n', namespace]);
    const copy = `configmap/web-config-${digest}`;
    const { name, labels, annotations } = (
      JSON.parse(await run('get', copy, '-o=json')) as SourceData
    ).metadata;
    const forged = {
      metadata: { name, labels, annotations },
      immutable: true,
      data: { version: 'evil' },
    };
    const path = `/api/v1/namespaces/${namespace}/configmaps`;
    // The operator restores a deleted copy at once, so the attacker may need several tries.
    await until('the copy is forged', async () => {
      await cluster.kube.remove(`${path}/${name}`);
      return (await cluster.kube.create(path, forged).catch(nullIf('AlreadyExists'))) !== null;
    });
    await testApp.until(
      'the status says so',
      ({ phase, message = '' }) =>
        phase === 'Paused' && message.includes(`${name} does not match the digest`),
    );
    await run('scale', 'deployment/web', '--replicas=2');
    await testApp.waitForReadyPods(2);
    assert.equal(testApp.pods().filter((pod) => JSON.stringify(pod).includes(name)).length, 1);

    await run('delete', copy);
    await testApp.until('the copy is back', ({ phase }) => phase === 'Healthy');
    assert.equal(await run('get', copy, '-o=jsonpath={.data.version}'), '1');
  },
);

story(
  'under a small quota, an app without a sidecar keeps one copy, and its Reload stays',
  async ({ namespace, cluster }) => {
    const testApp = await createStartingWorkload(namespace, { replicas: 1 }, cluster);
    const run = (...args: string[]) => kubectl([...args, '-n', namespace]);
    const configMaps = await cluster.follow<SourceData>(
      `/api/v1/namespaces/${namespace}/configmaps`,
    );
    const ours = () =>
      configMaps
        .list()
        .filter(({ metadata }) => !['web-config', 'kube-root-ca.crt'].includes(metadata.name));
    await testApp.edit('2');
    await testApp.until('the edit has passed', ({ outcome }) => outcome === 'Succeeded');
    await until('there are two revisions, and no CA or stable copy', () => ours().length === 2);

    await run('create', 'quota', 'few', '--hard=configmaps=10');
    await until('the history has given way', () => ours().length === 1);
    assert.deepEqual(ours()[0]?.data, { version: '2' });
    assert.match(await run('get', 'reloads', '-o=name'), /web-1/);
  },
);
