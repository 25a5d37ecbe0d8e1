/**
 * Fake clusters for the dashboard's tests and for the screenshots in the docs. Each has the policy
 * `web` in the namespace `shop`. `size` is the number of its pods.
 */

import { createHash } from 'node:crypto';
import type { ReloadPolicyStatus } from '../../../crds/reload-policy-status.ts';
import { SLOT_ANNOTATION } from '../../../lib/workloads/pod-marks.ts';
import { aPolicy, aReload, CANDIDATE, healthy, rolling, STABLE } from '../../testing/objects.ts';
import { type Api, aLog, aPod, apiWith } from './api.ts';

const BEFORE = 'aa01d2e4b6a83f2a';
const REFUSED = 'bb01d2e4b6a83f2a';
/** In seconds, the unit of `ago`. */
const MINUTE = 60;

const revisions = [STABLE, CANDIDATE].map((name) => ({
  name,
  sources: [{ kind: 'ConfigMap' as const, name: 'web-config', digest: name }],
}));
const SUMMARY = 'ConfigMap web-config, shop.conf';
const health = { name: 'health', port: 8080, path: '/healthz' };

/** Wave 2 of rollout 7 is baking: half of the pods run the edit. */
export function aBakingShop(size: number): Api {
  const reach = Math.ceil(size / 2);
  const status: ReloadPolicyStatus = {
    ...rolling,
    revisions,
    failedPods: [],
    message: `wave 2 of 3 is baking: its pods run ${CANDIDATE} and are Ready, and these gates must pass: health, errors`,
    reasons: [
      {
        reason: 'Baking',
        revision: CANDIDATE,
        wave: 2,
        waves: 3,
        names: ['health', 'errors', 'failed-orders'],
      },
    ],
    memory: { ...rolling.memory, summary: SUMMARY },
    startTime: ago(6 * MINUTE),
    bakeStartTime: ago(50),
    waves: [
      { upTo: '1', pods: 1, openTime: ago(6 * MINUTE), passTime: ago(3 * MINUTE) },
      { upTo: '50%', pods: reach, openTime: ago(2 * MINUTE), approvedBy: 'alice' },
    ],
    gates: [
      { name: 'errors', verdict: 'Pass', message: 'passed' },
      { name: 'failed-orders', verdict: 'Pass', message: 'passed' },
      { name: 'health', verdict: 'Pass', message: 'passed' },
    ],
  };
  const web = aPolicy(status, 'web', {
    waves: [
      { upTo: 1, bake: '2m' },
      { upTo: '50%', bake: '2m', approval: 'Required' },
      { upTo: '100%', bake: '2m' },
    ],
    gates: {
      http: [health],
      metrics: [
        {
          name: 'failed-orders',
          prometheus: { address: 'http://prometheus.monitoring:9090', query: 'errors' },
          max: '0.01',
        },
      ],
    },
  });
  // Seven minutes of [time in seconds, error rate]. The rate wobbles well below the maximum.
  const errors = Array.from({ length: 60 }, (_, i) => [
    Date.now() / 1000 - (59 - i) * 7,
    String(0.002 + 0.0012 * Math.sin(i / 3) + 0.0006 * Math.sin(i * 1.7)),
  ]);
  const ranks = rankPods(size);
  return apiWith(
    {
      reloadpolicies: [web, aNeighbour()],
      reloads: [aReload(7, {}, { startTime: ago(6 * MINUTE) }), ...earlierReloads()],
      pods: [...ranks.keys()].map((name) => aPod(name)),
    },
    {
      found: { ...aCopy(STABLE, 'shop', '60s'), ...aCopy(CANDIDATE, 'shop', '5s') },
      prometheus: { data: { result: [{ values: errors }] } },
      logs: (pod) => ((ranks.get(pod) ?? 0) < reach ? aLog(CANDIDATE, '7.1') : aLog(STABLE, '6.1')),
    },
  );
}

/**
 * Three pods have refused rollout 7 in its third wave. The 4% of the pods that still run the edit
 * are on their way back.
 */
export function aFailedShop(size: number): Api {
  const ranks = rankPods(size);
  const mistake = 'nginx: [emerg] host not found in upstream "shop-v2"';
  const failedPods = [...ranks.keys()]
    .slice(0, 3)
    .map((name) => ({ name, message: `refused ${CANDIDATE}: ${mistake}` }));
  const message = `${failedPods[0]?.name} refused ${CANDIDATE}: ${mistake}`;
  const status: ReloadPolicyStatus = {
    phase: 'Degraded',
    message,
    reasons: [{ reason: 'PodRefused', revision: CANDIDATE, text: message }],
    memory: {
      summary: SUMMARY,
      reach: { pods: failedPods.length + Math.ceil(size * 0.04), of: size },
    },
    stableRevision: STABLE,
    sourceRevision: CANDIDATE,
    rollout: 7,
    revisions,
    failedPods,
    quarantined: [
      { revision: CANDIDATE, rollout: 7, failureTime: ago(10), reason: 'PodRefused', message },
    ],
    waves: [
      { upTo: '1', pods: 1, openTime: ago(9 * MINUTE), passTime: ago(6.5 * MINUTE) },
      {
        upTo: '1%',
        pods: Math.ceil(size / 100),
        openTime: ago(6.5 * MINUTE),
        passTime: ago(MINUTE),
      },
      { upTo: '10%', pods: Math.ceil(size / 10), openTime: ago(MINUTE) },
    ],
  };
  const waves = [1, '1%', '10%', '50%', '100%'].map((upTo, i) => ({
    upTo,
    bake: i === 0 ? '2m' : '5m',
  }));
  const logs = (pod: string) => {
    const rank = ranks.get(pod) ?? 0;
    if (rank < failedPods.length) return aLog(STABLE, '6.1') + aLog(CANDIDATE, '7.1', mistake);
    return rank < failedPods.length + size * 0.04 ? aLog(CANDIDATE, '7.1') : aLog(STABLE, '6.1');
  };
  return apiWith(
    {
      reloadpolicies: [aPolicy(status, 'web', { waves, gates: { http: [health] } }), aNeighbour()],
      reloads: [aReload(7, {}, { startTime: ago(9 * MINUTE) }), ...earlierReloads().slice(0, 1)],
      pods: [...ranks.keys()].map((name) => aPod(name)),
    },
    { found: { ...aCopy(STABLE, 'shop', '60s'), ...aCopy(CANDIDATE, 'shop-v2', '60s') }, logs },
  );
}

/**
 * Two pods without a sidecar. The canary of rollout 7 is in CrashLoopBackOff, and the status has no
 * failed pod yet.
 */
export function aCrashingShop(status: ReloadPolicyStatus): Api {
  const pinned = (name: string, revision: string, container: object) => ({
    metadata: {
      name,
      namespace: 'shop',
      uid: name,
      resourceVersion: '1',
      labels: { app: 'web' },
      annotations: { [SLOT_ANNOTATION]: 'a' },
    },
    spec: {
      containers: [
        { name: 'app', envFrom: [{ configMapRef: { name: `web-config-${revision}` } }] },
      ],
    },
    status: { phase: 'Running', containerStatuses: [{ name: 'app', ...container }] },
  });
  const crashing = {
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 1 } },
  };
  const web = aPolicy({ ...status, revisions, failedPods: [] }, 'web', { handle: { restart: {} } });
  return apiWith({
    reloadpolicies: [web],
    reloads: [],
    pods: [pinned('web-a', CANDIDATE, crashing), pinned('web-b', STABLE, { ready: true })],
  });
}

/**
 * Maps each pod's name to its position in the rollout. As in a real rollout, that order is not
 * alphabetical.
 */
function rankPods(size: number): ReadonlyMap<string, number> {
  const scatter = (rank: number) =>
    createHash('sha256').update(`pod ${rank}`).digest().readUInt32BE().toString(36).slice(-2);
  // Five characters, as in real pod names. The offset gives the unique part three base-36 digits.
  const suffix = (rank: number) => scatter(rank) + (rank + 30_000).toString(36);
  return new Map(
    Array.from({ length: size }, (_, rank) => [`web-6d5f7c9b84-${suffix(rank)}`, rank]),
  );
}

/** A second, healthy policy in the same namespace. */
function aNeighbour(): object {
  return aPolicy({ ...healthy, revisions }, 'api', {
    targets: { selector: { matchLabels: { app: 'api' } } },
  });
}

function earlierReloads(): readonly object[] {
  const message = `web-6d5f7c9b84-x7k2p refused ${REFUSED}: nginx: [emerg] unknown directive "timeot"`;
  return [
    aReload(
      6,
      { revision: STABLE, from: BEFORE },
      { outcome: 'Succeeded', startTime: ago(130 * MINUTE), completionTime: ago(112 * MINUTE) },
    ),
    aReload(
      5,
      { revision: REFUSED, from: BEFORE },
      {
        outcome: 'RolledBack',
        startTime: ago(190 * MINUTE),
        completionTime: ago(190 * MINUTE - 4),
        message,
      },
    ),
  ];
}

/** The operator's copy of `web-config` for one revision, keyed by its API path. */
function aCopy(
  revision: string,
  upstream: string,
  timeout: string,
): Readonly<Record<string, object>> {
  const name = `web-config-${revision}`;
  const site = `server {\n  listen 8080;\n  location / {\n    proxy_pass http://${upstream};\n    proxy_read_timeout ${timeout};\n  }\n}\n`;
  return {
    [`/api/v1/namespaces/shop/configmaps/${name}`]: {
      metadata: { name },
      data: { 'shop.conf': site },
    },
  };
}

function ago(seconds: number): string {
  return new Date(Date.now() - seconds * 1000).toISOString().replace(/\.\d+Z/, 'Z');
}
