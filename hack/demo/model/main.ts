/**
 * Runs the demo of docs/guides/models.md on real Triton servers, and exits with 1 if a promise is broken.
 * It needs KUBECONFIG, KUBECTL, HELM, a cluster with our images, and Triton's folder. `make demo-model` provides them.
 */

import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ReloadPolicyStatus } from '../../../crds/reload-policy-status.ts';
import { helm, kubectl } from '../kubectl.ts';
import { seconds } from '../report.ts';
import { screen } from '../screen.ts';
import { until } from '../until.ts';
import { askOnce, clients } from './clients.ts';
import { type Host, startHost } from './files.ts';
import { NAMESPACE, PORT, pointerTo, policyFor, servers } from './manifests.ts';

const PODS = 4;

process.chdir(`${import.meta.dirname}/../../..`);
const stop = new AbortController();
const { say, line, live, paint } = screen(process.stdout);
let isBroken = false;
try {
  await runDemo(process.argv[2] ?? '', stop.signal);
} catch (error) {
  say(paint('red', `The demo could not go on: ${(error as Error).message}`));
  isBroken = true;
} finally {
  stop.abort();
  process.exitCode = isBroken ? 1 : 0;
}

async function runDemo(tritonFolder: string, signal: AbortSignal): Promise<void> {
  const startedAt = Date.now();
  // Pods reach this machine at the first address of the API server's subnet.
  const api = new URL(await kubectl('config', 'view', '--minify', '-o', 'jsonpath={.clusters[0].cluster.server}'));
  const address = api.hostname.replace(/\d+$/, '1');
  const host = await startHost(address, signal);
  await install(tritonFolder, address, host);
  const ip = await kubectl('get', 'service', 'fraud', '-n', NAMESPACE, '-o', 'jsonpath={.spec.clusterIP}');
  const modelClients = clients(`http://${ip}:${PORT}`, signal);
  say(paint('bold', `Fleet Reload: a model on ${PODS} Triton servers, and clients that ask without a pause`));
  say(`   Ready after ${seconds(Date.now() - startedAt)}. The files of each version come from an HTTPS host; the sidecars fetch them.`);

  title(1, 'Version 2 is good', 'and a fifth pod starts in the middle');
  // Version 1 returns 1, and version 2 returns 1.05.
  await edit('2', host);
  await until(async () => ((await outputsOfPods()).includes(1.05) ? true : null), 60);
  const canaries = (await outputsOfPods()).filter((answer) => answer === 1.05).length;
  // The waves wait until that pod serves, however long it takes to start.
  await pause(true);
  await kubectl('scale', 'deployment/fraud', '-n', NAMESPACE, `--replicas=${PODS + 1}`);
  const podsOnV2AfterScaleUp = await until(async () => {
    const all = await outputsOfPods();
    return all.length === PODS + 1 && all.every(Number.isFinite) ? all.filter((answer) => answer === 1.05).length : null;
  }, 120);
  await pause(false);
  const goodRollout = await waitForRollout(1);
  promise('one pod served it first', canaries === 1);
  promise('the pod that started in the middle began with version 1, as its wave says', podsOnV2AfterScaleUp === 1);
  promise('it succeeded', goodRollout.outcome === 'Succeeded');
  promise(
    'all five serve it',
    (await outputsOfPods()).every((answer) => answer === 1.05),
  );
  promise('no request failed', modelClients.failures().length === 0);

  const badVersions = [
    ['3', 'Version 3 does not load', /load fraud-3: .* answered 4|load fraud-3: .* answered 5/],
    ['4', 'Version 4 answers 5 in place of 1.05', /compare fraud-4: sample 1: .* is 5 in place of 1\.0/],
    ['5', 'Version 5 takes more than a minute for an answer', /fraud-5: .*did not answer within/],
  ] as const;
  for (const [index, [version, what, message]] of badVersions.entries()) {
    title(index + 2, what);
    await edit(version, host);
    const status = await waitForRollout(index + 2);
    line('message', status.quarantined?.at(-1)?.message ?? '');
    promise(
      'one pod was asked, and it refused',
      status.outcome === 'RolledBack' && message.test(status.quarantined?.at(-1)?.message ?? ''),
    );
    promise('no client was ever answered by it', !modelClients.outputs().some((answer) => answer !== 1 && answer !== 1.05));
    promise('no request failed', modelClients.failures().length === 0);
  }
  say();
  for (const failure of modelClients.failures().slice(0, 3)) line(paint('red', 'failed'), failure);
  say(
    `${modelClients.count()} requests, ${modelClients.failures().length} failed. The story took ${seconds(Date.now() - startedAt)}. ${isBroken ? paint('red', 'A promise was broken.') : 'Every promise was kept.'}`,
  );
}

function title(number: number, what: string, note = ''): void {
  say();
  say(paint('bold', `${number}  ${what}`) + (note === '' ? '' : paint('grey', `   ${note}`)));
}

function promise(says: string, isKept: boolean): void {
  line(isKept ? 'kept' : paint('red', 'BROKEN'), says);
  isBroken ||= !isKept;
}

async function install(tritonFolder: string, address: string, host: Host): Promise<void> {
  live('the operator');
  await helm('install', 'fleet-reload', 'charts/fleet-reload', '-n', 'fleet-reload-system', '--create-namespace', '--wait', '--timeout=2m');
  await kubectl('create', 'namespace', NAMESPACE);
  await apply(pointerTo('1', host), ...policyFor(address, host));
  await kubectl('wait', '--for=create', 'configmap/fleetreload-ca', '-n', NAMESPACE, '--timeout=60s');
  live(`${PODS} Triton servers, which get their first version`);
  await apply(...servers(tritonFolder, PODS));
  await kubectl('rollout', 'status', 'deployment/fraud', '-n', NAMESPACE, '--timeout=120s');
  if (!(await until(async () => ((await statusOf()).phase === 'Healthy' ? true : null), 30)))
    throw new Error(`the policy is not Healthy: ${JSON.stringify(await statusOf())}`);
}

async function pause(paused: boolean): Promise<void> {
  await kubectl('patch', 'reloadpolicy', 'fraud', '-n', NAMESPACE, '--type=merge', '-p', JSON.stringify({ spec: { paused } }));
}

async function edit(version: string, host: Host): Promise<void> {
  await apply(pointerTo(version, host));
}

async function apply(...items: readonly object[]): Promise<void> {
  const file = join(tmpdir(), `demo-model-${process.pid}.json`);
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  await kubectl('apply', '-f', file);
}

async function statusOf(): Promise<ReloadPolicyStatus> {
  return JSON.parse(
    (await kubectl('get', 'reloadpolicy', 'fraud', '-n', NAMESPACE, '-o', 'jsonpath={.status}')) || '{}',
  ) as ReloadPolicyStatus;
}

async function waitForRollout(rollout: number): Promise<ReloadPolicyStatus> {
  const done = await until(async () => {
    const status = await statusOf();
    live(status.message ?? '');
    return status.rollout === rollout && status.outcome !== undefined ? status : null;
  }, 180);
  return done ?? (await statusOf());
}

/** Returns the model's output from each pod, or NaN for a pod that does not respond. */
async function outputsOfPods(): Promise<readonly number[]> {
  const ips = await kubectl('get', 'pods', '-n', NAMESPACE, '-l', 'app=fraud', '-o', 'jsonpath={.items[*].status.podIP}');
  return await Promise.all(
    ips
      .split(' ')
      .filter(Boolean)
      .map((ip) => askOnce(`http://${ip}:${PORT}`).catch(() => Number.NaN)),
  );
}
