/**
 * One story about a fleet of eight namespaces with three pods each. The caller delivers its
 * objects.
 */

import assert from 'node:assert/strict';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { hasReason } from '../../lib/inject/claim.ts';
import { isReady, type Pod, pidOf } from './containers.ts';
import { kubectl } from './kubectl.ts';
import { API, configOf, containerOf, QUICK, workloadOf } from './shop.ts';
import type { Stage } from './story.ts';
import { until } from './until.ts';

const MAX_CONCURRENT = 2;
const TIMEOUT_MS = 900_000;
const APP = `[ $version != bad ] || exit 1
echo $version >/dev/shm/version; httpd -p 8080 -h /dev/shm
[ $version != late ] || { sleep 100; exit 1; }
exec sleep 9999`;

export function applyAll(items: readonly object[]): Promise<string> {
  return kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
}

/** The probe has Kubernetes' default timings. The bad edits also meet the default waves. */
export async function playEightShops(
  stage: Stage,
  deliver: (objects: readonly object[]) => Promise<unknown>,
): Promise<void> {
  const { namespace: fleet, operator, t } = stage;
  const names = Array.from({ length: 8 }, (_, i) => `${fleet}-${i}`);
  const rules = { maxConcurrent: MAX_CONCURRENT, sources: ['ConfigMap/web'] };
  const setClass = (spec: object) =>
    applyAll([{ apiVersion: API, kind: 'ReloadClass', metadata: { name: fleet }, spec }]);
  await assert.rejects(setClass({ fleet: { sources: ['web'] } }), /as ConfigMap\/NAME/);
  await setClass({ fleet: rules });
  t.after(() => kubectl(['delete', 'reloadclass', fleet]));
  await applyAll(names.map((name) => describeNamespace(name, fleet)));
  const shops = await followShops(stage, names);
  const edit = (version: string) => deliver(names.flatMap((it) => describeApp(it, version)));

  await edit('v1');
  await shops.serve('v1');
  const tryBadEdit = async (version: string) => {
    await edit(version);
    const reached = await shops.stop();
    await edit('v1');
    await shops.serve('v1');
    t.diagnostic(`"${version}" reached ${reached.length} of 24 pods`);
    return reached.map(({ metadata }) => metadata.namespace);
  };
  assert.equal((await tryBadEdit('bad')).length, 1);
  assert.equal(new Set(await tryBadEdit('late')).size, 1);

  await setClass({ ...QUICK, fleet: rules });
  await edit('v2');
  await until('the limit is reached', () => shops.mostAtOnce() >= MAX_CONCURRENT, TIMEOUT_MS);
  process.kill(pidOf(operator.leader(), 'operator'), 'SIGKILL');
  await shops.serve('v2');
  assert.equal(shops.mostAtOnce(), MAX_CONCURRENT);
}

async function followShops({ cluster }: Stage, names: readonly string[]) {
  const isOurs = ({ metadata }: Pod | ReloadPolicy) => names.includes(metadata.namespace ?? '');
  const revisionOf = ({ metadata }: Pod) => metadata.annotations?.['fleetreload.dev/revision'];
  const seen = new Map<string, Pod>();
  let listPods = (): readonly Pod[] => [];
  let mostAtOnce = 0;
  const allPods = await cluster.follow<Pod>('/api/v1/pods', (pod) => {
    seen.set(pod.metadata.uid, pod);
    const byNamespace = Map.groupBy(listPods(), ({ metadata }) => metadata.namespace);
    const mixed = [...byNamespace.values()].filter((it) => new Set(it.map(revisionOf)).size > 1);
    mostAtOnce = Math.max(mostAtOnce, mixed.length);
  });
  listPods = () => allPods.list().filter((it) => isOurs(it) && !it.metadata.deletionTimestamp);
  const allPolicies = await cluster.follow<ReloadPolicy>(`/apis/${API}/reloadpolicies`);
  const policies = () => allPolicies.list().filter(isOurs);
  const wait = (what: string, holds: () => boolean | Promise<boolean>) =>
    until(what, holds, TIMEOUT_MS).catch((error: unknown) =>
      assert.fail([String(error), ...policies().map(({ status }) => status?.message)].join('\n')),
    );
  const ask = ({ status }: Pod) =>
    fetch(`http://${status?.podIP}:8080/version`, { signal: AbortSignal.timeout(5_000) })
      .then((response) => response.text())
      .catch(() => '');

  return {
    /** The most namespaces that have had pods of two revisions at the same moment. */
    mostAtOnce: () => mostAtOnce,
    serve: (version: string) =>
      wait(`24 pods serve ${version}`, async () => {
        const healthy = policies().filter(({ status }) => status?.phase === 'Healthy');
        if (healthy.length < 8 || listPods().filter(isReady).length !== 24) return false;
        return (await Promise.all(listPods().map(ask))).every((it) => it === `${version}\n`);
      }),
    /** Waits for the stop. Returns all pods that have ever had the edit. */
    stop: async () => {
      const isStopped = (it: ReloadPolicy) => hasReason(it, 'FleetStopped');
      await wait('seven namespaces are stopped', () => policies().filter(isStopped).length === 7);
      const edits = policies().map(({ status }) => status?.sourceRevision ?? '');
      return [...seen.values()].filter((pod) => edits.includes(revisionOf(pod) ?? 'none'));
    },
  };
}

function describeNamespace(name: string, fleet: string) {
  const labels = { 'fleetreload.dev/protect': 'true', 'fleetreload.dev/fleet': fleet };
  const metadata = { name, labels, annotations: { 'fleetreload.dev/class': fleet } };
  return { apiVersion: 'v1', kind: 'Namespace', metadata };
}

function describeApp(namespace: string, version: string): readonly object[] {
  const { template } = workloadOf('web').spec;
  const readinessProbe = { tcpSocket: { port: 8080 } };
  const containers = [{ ...containerOf('web'), command: ['sh', '-c', APP], readinessProbe }];
  const more = { template: { ...template, spec: { ...template.spec, containers } } };
  const objects = [configOf('web', version), workloadOf('web', { replicas: 3, more })];
  return objects.map((it) => ({ ...it, metadata: { name: 'web', namespace } }));
}
