/**
 * A pod never starts if a volume's `items` name a key that its pinned copy lacks. Here the pod
 * needs `app.conf`, and the sources have only the misspelled `app.cnof`.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { revisionOf } from '../../../lib/sources/content.ts';
import { stripPod } from '../../../lib/workloads/pods.ts';
import { withMissingKeys } from './missing-keys.ts';

const digest = '0123456789abcdef';
const name = `web-${digest}`;
const files = [{ key: 'app.cnof', bytes: Buffer.from('') }];
const content = revisionOf([
  { kind: 'ConfigMap', name: 'web', digest, files },
  { kind: 'Secret', name: 'web', digest, files },
]);
const items = [{ key: 'app.conf', path: 'app.conf' }];

for (const [volume, source, why] of [
  [{ configMap: { name, items } }, 'ConfigMap web', 'a ConfigMap lacks the key'],
  [{ secret: { secretName: name, items } }, 'Secret web', 'a Secret lacks the key'],
  [
    { projected: { sources: [{ secret: { name, items } }] } },
    'Secret web',
    'a projection lacks it',
  ],
  [{ configMap: { name, items: [{ key: 'app.cnof', path: 'a' }] } }, undefined, 'the key is there'],
  [{ configMap: { name, items, optional: true } }, undefined, 'the key is optional'],
  [{ configMap: { name: 'web', items } }, undefined, 'a live source can still get the key'],
  [{ name: 'unused', configMap: { name, items } }, undefined, 'no container mounts the volume'],
] as const)
  test(`a pod with items ${source ? 'cannot' : 'may'} start: ${why}`, () => {
    const pod = stripPod({
      metadata: {
        name: 'web-1',
        uid: 'u',
        resourceVersion: '1',
        annotations: { 'fleetreload.dev/slot': 's' },
      },
      spec: {
        containers: [{ name: 'app', volumeMounts: [{ name: 'config', mountPath: '/config' }] }],
        volumes: [{ name: 'config', ...volume }],
      },
    });
    const message = `a volume needs the key app.conf, which is missing from ${source}`;
    assert.deepEqual(
      withMissingKeys([pod], [content])[0]?.trouble,
      source && { cause: 'config', message, words: null },
    );
  });
