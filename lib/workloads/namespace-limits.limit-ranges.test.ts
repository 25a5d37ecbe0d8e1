import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinBounds, type RawLimitRange, stripLimitRange } from './namespace-limits.ts';

type Item = NonNullable<NonNullable<RawLimitRange['spec']>['limits']>[number];
const aRange = (...limits: readonly Item[]) =>
  stripLimitRange({
    metadata: { name: 'sizes', namespace: 'shop', uid: 'sizes', resourceVersion: '1' },
    spec: { limits },
  });

for (const [item, expected, why] of [
  [
    { min: { cpu: '50m', memory: '64Mi' } },
    { cpu: { min: 50 }, memory: { min: 64 } },
    'CPU in thousandths, memory in MiB',
  ],
  [
    { min: { cpu: '0.1', memory: '64M' } },
    { cpu: { min: 100 }, memory: { min: 62 } },
    'a minimum is rounded up',
  ],
  [
    { max: { cpu: '2', memory: '1G' } },
    { cpu: { max: 2000 }, memory: { max: 953 } },
    'a maximum is rounded down',
  ],
  [
    { min: { cpu: '1500u' }, max: { memory: '1Pi' } },
    { cpu: { min: 2 }, memory: { max: 2 ** 30 } },
    'small and large suffixes count',
  ],
  [{ min: { cpu: '50e-3' } }, { cpu: { min: 50 } }, 'an exponent may have a sign'],
  [{ maxLimitRequestRatio: { cpu: '2500m' } }, { cpu: { ratio: 2 } }, 'a ratio is rounded down'],
  [{ min: { 'ephemeral-storage': '1Gi' } }, {}, 'the sidecar asks for no storage'],
] as const)
  test(`a LimitRange with ${JSON.stringify(item)}: ${why}`, () =>
    assert.deepEqual(aRange({ type: 'Container', ...item }).bounds, expected));

test('LimitRange entries for pods and claims are ignored', () => {
  assert.deepEqual(
    aRange(
      { type: 'Pod', max: { cpu: '1' } },
      { type: 'PersistentVolumeClaim', min: { storage: '1Gi' } },
    ).bounds,
    {},
  );
});

test('the tightest bounds of several LimitRanges apply', () => {
  const [one, two] = [
    aRange({ type: 'Container', min: { cpu: '50m' }, max: { cpu: '1' } }),
    aRange({
      type: 'Container',
      min: { cpu: '100m' },
      max: { cpu: '2' },
      maxLimitRequestRatio: { cpu: 4 },
    }),
  ];
  assert.deepEqual(joinBounds([one, two]), { cpu: { min: 100, max: 1000, ratio: 4 } });
  assert.deepEqual(joinBounds([]), {});
});
