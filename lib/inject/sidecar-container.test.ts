import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PodManifest, Resources } from '../kube/pod-spec.ts';
import { resourcesFor } from './sidecar-container.ts';

const aPod = (resources: Resources = {}): PodManifest => ({
  spec: { containers: [{ name: 'app', resources }] },
});
const fixed = { cpu: '1', memory: '64Mi' };

for (const [bounds, pod, requests, limits, why] of [
  [{}, aPod(), '5m 24Mi', '- 104Mi', 'without a LimitRange it asks for little'],
  [
    { cpu: { min: 50 }, memory: { min: 64 } },
    aPod(),
    '50m 64Mi',
    '- 104Mi',
    'it asks for the minimum',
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
    'a maximum wants a limit',
  ],
  [
    { cpu: { ratio: 10 }, memory: { ratio: 2 } },
    aPod(),
    '20m 52Mi',
    '200m 104Mi',
    'the limit is at most so many times the request',
  ],
  [
    { cpu: { max: 100 } },
    aPod({ limits: fixed }),
    '100m 104Mi',
    '100m 104Mi',
    'a pod that is Guaranteed stays so',
  ],
  [
    { cpu: { min: 500 } },
    aPod({ limits: fixed }),
    '500m 104Mi',
    '500m 104Mi',
    'with a minimum as well',
  ],
] as const)
  test(`resources of the sidecar in ${JSON.stringify(bounds)}: ${why}`, () => {
    const answer = resourcesFor(
      pod,
      [{ name: 'conf', sources: [{ source: 'configmaps/web', optional: false, mode: 0o644 }] }],
      1,
      bounds,
    );
    const said = ({ cpu = '-', memory = '-' }: Resources['requests'] & {} = {}) =>
      `${cpu} ${memory}`;
    assert.deepEqual([said(answer.requests), said(answer.limits)], [requests, limits]);
  });

test('in a pod that says its resources as a whole the sidecar asks for nothing', () => {
  const { spec } = aPod();
  assert.deepEqual(
    resourcesFor({ spec: { ...spec, resources: { limits: fixed } } }, [], 1, { cpu: { min: 50 } }),
    {},
  );
});
