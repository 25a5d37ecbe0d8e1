import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PodManifest, Resources } from '../workloads/pod-spec.ts';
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

const FILLED = [
  { name: 'c', sources: [{ source: 'configmaps/web', optional: false, mode: 0 }] },
] as const;

// The app is Guaranteed. In no row is a limit of the sidecar lowered.
for (const [cpu, memory, scaled, bounds, requests, why] of [
  ['100m', '256Mi', [], {}, '200m 104Mi', 'without an autoscaler the pod stays Guaranteed'],
  ['100m', '256Mi', ['cpu'], {}, '5m 24Mi', 'the autoscaler wins'],
  ['500m', '256Mi', ['cpu'], {}, '5m 24Mi', '200m would be two fifths of the app'],
  ['3999m', '256Mi', ['cpu'], {}, '5m 24Mi', '200m would be over a twentieth'],
  ['4', '256Mi', ['cpu'], {}, '200m 104Mi', 'a twentieth keeps the pod Guaranteed'],
  ['4', '256Mi', ['cpu', 'memory'], {}, '5m 16Mi', 'memory counts, too'],
  ['100m', '4Gi', ['memory'], {}, '200m 104Mi', 'only the scaled resource counts'],
  ['100m', '256Mi', ['cpu'], { cpu: { min: 50 } }, '50m 24Mi', 'a minimum wins'],
  ['100m', '256Mi', ['cpu'], { cpu: { ratio: 4 } }, '50m 24Mi', 'a ratio wins'],
  ['200m', '256Mi', ['cpu'], { cpu: { min: 200 } }, '200m 104Mi', 'no class is lost for nothing'],
] as const)
  test(`beside ${cpu} and ${memory} that are scaled on [${scaled.join()}], ${why}`, () => {
    const answer = resourcesFor(aPod({ limits: { cpu, memory } }), FILLED, 1, bounds, scaled);
    assert.equal(`${answer.requests?.['cpu']} ${answer.requests?.['memory']}`, requests);
    assert.deepEqual(answer.limits, { cpu: '200m', memory: '104Mi' });
  });

test("an init container that ends does not raise the sidecar's share, and a sidecar uses it up", () => {
  const { spec } = aPod({ limits: { cpu: '100m', memory: '1Gi' } });
  const request = (other: object) => {
    const pod = {
      spec: {
        ...spec,
        initContainers: [
          {
            name: 'fleet-reload',
            volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }],
            ...other,
          },
        ],
      },
    };
    return resourcesFor(pod, FILLED, 1, {}, ['cpu']).requests?.['cpu'];
  };
  assert.equal(request({ name: 'migrate', resources: { limits: { ...fixed, cpu: '8' } } }), '5m');
  assert.equal(request({ restartPolicy: 'Always', resources: { requests: { cpu: '5m' } } }), '1m');
});
