import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PodManifest, Resources } from '../kube/pod-spec.ts';
import { resourcesFor } from './sidecar-resources.ts';

const aPod = (resources: Resources = {}): PodManifest => ({
  spec: { containers: [{ name: 'app', resources }] },
});
const fixed = { cpu: '1', memory: '64Mi' };

// `bounds` come from LimitRanges, in millicores and MiB. The expected requests and limits are
// written as "CPU MEMORY", with "-" for a value that is not set.
for (const [bounds, pod, requests, limits, why] of [
  [{}, aPod(), '5m 24Mi', '- 104Mi', 'the defaults apply without a LimitRange'],
  [
    { cpu: { min: 50 }, memory: { min: 64 } },
    aPod(),
    '50m 64Mi',
    '- 104Mi',
    'requests are raised to the minimum',
  ],
  [
    { memory: { min: 256 } },
    aPod(),
    '5m 256Mi',
    '- 256Mi',
    'a limit has to reach the minimum, too',
  ],
  [
    { cpu: { max: 100 }, memory: { max: 64 } },
    aPod(),
    '5m 24Mi',
    '100m 64Mi',
    'a maximum requires a limit',
  ],
  [
    { cpu: { ratio: 10 }, memory: { ratio: 2 } },
    aPod(),
    '20m 52Mi',
    '200m 104Mi',
    'requests are raised to meet the ratio',
  ],
  [
    { cpu: { max: 100 } },
    aPod({ limits: fixed }),
    '100m 104Mi',
    '100m 104Mi',
    'a Guaranteed pod stays Guaranteed',
  ],
  [
    { cpu: { min: 500 } },
    aPod({ limits: fixed }),
    '500m 104Mi',
    '500m 104Mi',
    'a Guaranteed pod also meets the minimum',
  ],
] as const)
  test(`resources of the sidecar in ${JSON.stringify(bounds)}: ${why}`, () => {
    const answer = resourcesFor(
      pod,
      [{ name: 'conf', sources: [{ source: 'configmaps/web', optional: false, mode: 0o644 }] }],
      1,
      bounds,
    );
    const format = ({ cpu = '-', memory = '-' }: Resources['requests'] & {} = {}) =>
      `${cpu} ${memory}`;
    assert.deepEqual([format(answer.requests), format(answer.limits)], [requests, limits]);
  });

test('the sidecar sets no resources in a pod with pod-level resources', () => {
  const { spec } = aPod();
  assert.deepEqual(
    resourcesFor({ spec: { ...spec, resources: { limits: fixed } } }, [], 1, { cpu: { min: 50 } }),
    {},
  );
});
