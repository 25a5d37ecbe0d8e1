import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isSpecTooLarge, MAX_SPEC_VALUES, TOO_LARGE_MESSAGE } from './pod-size.ts';
import { stripPod } from './pods.ts';
import { many } from './testing/large-pod.ts';

const metadata = { name: 'web', uid: '1', resourceVersion: '1' };
const COPY = 'web-0123456789abcdef';
const LARGE = {
  containers: [{ name: 'app', args: many(MAX_SPEC_VALUES, String) }],
  volumes: [{ name: 'conf', secret: { secretName: COPY } }],
};

test('the limit counts fields and list items at all depths together', () => {
  const half = many(MAX_SPEC_VALUES / 2 - 1, String);
  assert.equal(isSpecTooLarge({ a: half, b: half }), false);
  assert.equal(isSpecTooLarge({ a: half, b: { c: half } }), true);
});

test('a pod that is too large says why it is unprotected', () => {
  assert.equal(stripPod({ metadata, spec: LARGE }).unpinnable, TOO_LARGE_MESSAGE);
});

for (const field of ['mountPath', 'subPath'])
  test(`a pod with a ${field} of over 4,096 characters says why it is unprotected`, () => {
    const strip = (length: number) => {
      const volumeMounts = [{ name: 'conf', mountPath: '/a', [field]: 'a'.repeat(length) }];
      return stripPod({ metadata, spec: { containers: [{ name: 'app', volumeMounts }] } });
    };
    assert.equal(strip(4096).unpinnable, undefined);
    assert.match(strip(4097).unpinnable ?? '', /mount path of over 4096 characters/);
  });

test('a pod that outgrew the limit keeps its pin, its sidecar and its copies', () => {
  const sidecar = {
    name: 'fleet-reload',
    volumeMounts: [{ name: 's', mountPath: '/fleet/state' }],
  };
  const raw = {
    metadata: { ...metadata, annotations: { 'fleetreload.dev/slot': 'a' } },
    spec: { ...LARGE, initContainers: [sidecar] },
  };
  const { slot, managed, refersTo, unpinnable } = stripPod(raw, stripPod(raw));
  assert.deepEqual(
    [slot, managed, refersTo, unpinnable],
    ['a', true, [`Secret/${COPY}`], undefined],
  );
});

test("a container that only has the sidecar's name belongs to the app", () => {
  const name = 'fleet-reload';
  const { managed, containers } = stripPod({
    metadata,
    spec: { containers: [{ name }] },
    status: { containerStatuses: [{ name, ready: true }] },
  });
  assert.deepEqual([managed, containers.length], [false, 1]);
});

test('a pod whose annotations were too many for the webhook is not advised to be pinned', () => {
  const annotations = Object.fromEntries(Array.from({ length: 34_000 }, (_, i) => [`k${i}`, '']));
  const metadata = { name: 'web', uid: 'u', resourceVersion: '1', annotations };
  const { unpinnable } = stripPod({ metadata, spec: { containers: [{ name: 'app' }] } });
  assert.match(unpinnable ?? '', /too large for the webhook: remove annotations/);
});
