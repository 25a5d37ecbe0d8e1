/**
 * Stories in which the readiness probe is slower than the bakes. Kubernetes' timings are not
 * shortened here. The checks ask the apps, and not the pods' Ready condition.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { AppReload } from './collector-app.ts';
import { isReady } from './containers.ts';
import { plugin } from './plugin.ts';
import {
  API,
  configOf,
  containerOf,
  createShop,
  POD_SECURITY,
  protectionOf,
  QUICK,
  workloadOf,
} from './shop.ts';
import { type Stage, story } from './story.ts';
import { HANG_MS, until } from './until.ts';

const REPLICAS = 3;
const GATE = 'example.com/healthy';
const SLOW_RELOAD_MS = 15_000;
/** Succeeds if the file exists. The image has no shell. */
const CHECK = ['node', '--check', '/dev/shm/serving'];

/** `Watch` is the label's delivery, so it has no written policy. */
const HANDLES = {
  signal: { signal: { process: 'collector' } },
  http: { http: { port: 8080, path: '/reload' } },
  fileWatch: { fileWatch: {} },
  Watch: null,
};

const PROBES = {
  default: { httpGet: { path: '/', port: 8080 } },
  exec: { exec: { command: CHECK }, periodSeconds: 30, timeoutSeconds: 10 },
  no: undefined,
};

export type ProbeRow = {
  readonly handle: keyof typeof HANDLES;
  readonly probe: keyof typeof PROBES;
  readonly reload: 'quick' | 'slow';
  readonly onFailure: 'Rollback' | 'Pause';
  /** The pods have this readiness gate. */
  readonly gate?: string;
};

export function probeStory(row: ProbeRow): void {
  const { handle, probe, reload, onFailure } = row;
  const setting = `${handle}, ${probe} probe, ${reload} reload`;
  if (probe === 'no')
    return story(`${setting}: the gap is named, and a good edit arrives`, async (stage) => {
      const web = await createCollectors(stage, row);
      await web.wait('the gap is named', () => protectionOf(web.status()) === 'NoReadinessProbe');
      await web.rollOutGoodEdit();
    });

  story(
    `${setting}, ${onFailure}: a good edit takes one pod down at a time, and a bad edit stays on one pod`,
    async (stage) => {
      const web = await createCollectors(stage, row);
      await web.rollOutGoodEdit();
      assert.equal(countMostAtOnce(await web.reloads()), 1, 'the most pods that were down at once');

      await web.apply(configOf('web', 'bad'));
      await web.wait('the edit is judged', () => {
        const { rollout, outcome, reasons = [] } = web.status();
        const isPaused =
          onFailure === 'Pause' && reasons.some(({ reason }) => reason === 'PodNotReady');
        return rollout === 2 && (outcome !== undefined || isPaused);
      });
      const { outcome, wave, message = '' } = web.status();
      assert.deepEqual([outcome, wave], [onFailure === 'Pause' ? undefined : 'RolledBack', 1]);
      assert.match(message, /failed its readiness probe/);
      await web.serve(onFailure === 'Pause' ? 'down,v2,v2' : 'v2,v2,v2');
      const reached = (await web.reloads()).filter(({ version }) => version === 'bad');
      assert.equal(reached.length, 1, 'the pods that got the bad edit');
      assert.equal(web.seen.size, REPLICAS, 'no pod was replaced');
    },
  );
}

/** Promise I28. */
export function abortStory(row: ProbeRow): void {
  story(`${row.handle}: after an abort, one pod at a time is down`, async (stage) => {
    const web = await createCollectors(stage, row, [{ upTo: '100%', bake: '1h' }]);
    await web.apply(configOf('web', 'v2'));
    await web.serve('v2,v2,v2');
    const abort = await plugin(['abort', 'web', '-n', stage.namespace, '--reason', 'a test']);
    assert.equal(abort.status, 0, abort.stderr);
    await web.serve('v1,v1,v1');
    assert.equal(countMostAtOnce(await web.reloads()), 1, 'the most pods that were down at once');
  });
}

/** Promise I25. The story stands in for the controller of a load balancer. */
export function readinessGateStory(onFailure: ProbeRow['onFailure']): void {
  story(`${onFailure}: an edit that fails a readiness gate stays on one pod`, async (stage) => {
    const row = { handle: 'signal', probe: 'no', reload: 'quick', onFailure, gate: GATE } as const;
    const web = await createCollectors(stage, row);
    await web.apply(configOf('web', 'bad'));
    await web.serve('down,v1,v1');
    await web.wait('the bake waits for the gate', () =>
      (web.status().reasons ?? []).some(({ reason }) => reason === 'AwaitingReadinessGate'),
    );
    await web.wait('the edit has failed', async () => {
      await web.checkTargets();
      return web.status().phase === 'Degraded';
    });
    assert.match(web.status().message ?? '', new RegExp(`because of its readiness gate ${GATE}`));
    await web.serve(onFailure === 'Pause' ? 'down,v1,v1' : 'v1,v1,v1');
    const reached = (await web.reloads()).filter(({ version }) => version === 'bad');
    assert.equal(reached.length, 1, 'the pods that got the bad edit');
  });
}

function countMostAtOnce(reloads: readonly AppReload[]): number {
  const countAt = (at: number) =>
    reloads.filter((it) => it.from <= at && at <= (it.until ?? at)).length;
  return Math.max(...reloads.map(({ from }) => countAt(from)));
}

async function createCollectors(stage: Stage, row: ProbeRow, waves = QUICK.waves) {
  const rules = { waves, onFailure: row.onFailure };
  const handle = HANDLES[row.handle];
  const shop = await createShop(stage, rules);
  const status = () => shop.status(handle === null ? 'deployment-web' : 'web');
  await shop.protect();
  await shop.apply(configOf('web', 'v1'));
  if (handle !== null) {
    const targets = { workload: { kind: 'Deployment', name: 'web' } };
    const spec = { ...rules, handle, targets, sources: [{ configMap: { name: 'web' } }] };
    await shop.apply({ apiVersion: API, kind: 'ReloadPolicy', metadata: { name: 'web' }, spec });
    await shop.wait(
      'the policy has a stable revision',
      () => status().stableRevision !== undefined,
    );
  }
  await shop.apply(collectorWorkload(row));
  /** Sets each pod's readiness gate by the answer of its app. */
  const checkTargets = async () => {
    for (const { metadata, status: ofPod } of shop.pods()) {
      const answer = await fetch(`http://${ofPod?.podIP}:8080/`).catch(() => null);
      const conditions = [{ type: row.gate, status: answer?.ok ? 'True' : 'False' }];
      const patch = JSON.stringify({ status: { conditions } });
      await shop.run('patch', 'pod', metadata.name, '--subresource=status', '-p', patch);
    }
  };
  if (row.gate !== undefined)
    await shop.wait('all pods pass their gate', async () => {
      await checkTargets();
      return shop.pods().filter(isReady).length === REPLICAS;
    });
  await shop.isWhole(REPLICAS);
  await shop.wait('all sidecars are connected', () => status().pods?.connected === REPLICAS);

  const askAll = (path: string) =>
    Promise.all(
      shop.pods().map(async (pod) =>
        (
          await fetch(`http://${pod.status?.podIP}:8080${path}`, {
            headers: { connection: 'close' },
          })
        ).text(),
      ),
    );
  const serve = (expected: string) =>
    shop.wait(
      `the pods serve ${expected}`,
      async () => (await askAll('/').catch(() => ['no answer'])).toSorted().join() === expected,
    );
  await serve('v1,v1,v1');
  return {
    ...shop,
    status,
    serve,
    checkTargets,
    reloads: async () => (await askAll('/reloads')).flatMap((it) => JSON.parse(it) as AppReload[]),
    rollOutGoodEdit: async () => {
      await shop.apply(configOf('web', 'v2'));
      const hasEnded = () => status().rollout === 1 && status().outcome !== undefined;
      await until('the rollout has ended', hasEnded, REPLICAS * HANG_MS);
      assert.equal(status().outcome, 'Succeeded');
      await serve('v2,v2,v2');
    },
  };
}

function collectorWorkload({ handle, probe, reload, gate }: ProbeRow) {
  const script = readFileSync(`${import.meta.dirname}/collector-app.ts`, 'utf8');
  const container = {
    ...containerOf('web'),
    image: 'localhost/node:24',
    command: ['node', '--input-type=module-typescript', '-e', script],
    env: [
      { name: 'HANDLE', value: handle },
      { name: 'RELOAD_MS', value: String(reload === 'slow' ? SLOW_RELOAD_MS : 0) },
    ],
    envFrom: [],
    readinessProbe: PROBES[probe],
    volumeMounts: [{ name: 'config', mountPath: '/config' }],
  };
  const volumes = [{ name: 'config', configMap: { name: 'web' } }];
  const readinessGates = gate === undefined ? [] : [{ conditionType: gate }];
  const spec = { securityContext: POD_SECURITY, containers: [container], volumes, readinessGates };
  return workloadOf('web', {
    replicas: REPLICAS,
    annotations: handle === 'Watch' ? { 'fleetreload.dev/delivery': 'Watch' } : {},
    more: { template: { metadata: { labels: { app: 'shop' } }, spec } },
  });
}
