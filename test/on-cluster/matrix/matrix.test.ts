/**
 * The README's promise, however a change arrives, with the label and the default class. A good
 * change starts each pod once. A bad change reaches one pod in total, and is rolled back. Only an
 * edit alone that fails requests gets a second try, on one more pod, after the first pod has gone
 * back. The status never claims what the pods contradict.
 *
 * Each test is a cell of a matrix: a way to deliver the change (such as an edit or kustomize), a
 * kind of workload, and a good or bad change. cells.ts lists them.
 */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { kubectl } from '../../support/kubectl.ts';
import { type Stage, story } from '../../support/story.ts';
import { makeUnlabelled } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';
import { CELLS, type Cell } from './cells.ts';
import { manifestsOf } from './manifests.ts';
import { allServe, observe, type Seen } from './observe.ts';

/** Throws if a poll breaks the promise. Returns true when the wait is over. */
type Check = (now: Seen) => boolean;

/** Cells mostly wait for their bakes, so many of them can run at once. */
const AT_ONCE = Number(process.env['AT_ONCE'] ?? 16);
const POLL_MS = 750;
const INSTALL_TIMEOUT_MS = 120_000;
const ROLLOUT_TIMEOUT_MS = 600_000;

assert.notEqual(CELLS.length, 0, `no cell has the words ${process.env['ONLY']}`);

suite('the promise holds for each way, workload and change', { concurrency: AT_ONCE }, () => {
  // Cells install in turn. If all their pods started at once, probes would fail for lack of CPU.
  let lastInstall = Promise.resolve();
  for (const cell of CELLS) {
    const title = Object.values(cell).join(' ');
    story(title, async (stage) => {
      const installed = lastInstall.then(() => install(stage, cell));
      lastInstall = installed.catch(() => {});
      await installed;
      console.log(`${title}: applying the change`);
      await applyChange(stage, cell);
    });
  }
});

async function install(stage: Stage, cell: Cell): Promise<void> {
  const waitFor = (what: string, check: Check) =>
    until(what, () => poll(stage, cell, check), INSTALL_TIMEOUT_MS);
  await makeUnlabelled(stage.namespace);
  await kubectl(['label', 'namespace', stage.namespace, 'fleetreload.dev/protect=true']);
  const { config, workload } = manifestsOf(cell, 'old');
  // Pods wait only 2 s for a new policy. On a busy machine they would start unprotected.
  const withoutPods = { ...workload, spec: { ...workload.spec, replicas: 0 } };
  await apply(stage, [config, withoutPods]);
  await waitFor('the policy has a status', ({ status }) => status.stableRevision !== undefined);
  await apply(stage, [workload]);
  await waitFor('all pods serve the old config', (now) => now.isReady && allServe(now, 'old'));
}

async function applyChange(stage: Stage, cell: Cell): Promise<void> {
  const before = await observe(stage, cell);
  const { config, workload } = manifestsOf(cell, cell.change);
  await apply(stage, [config, workload]);
  if (cell.way === 'kustomize') {
    const { name } = manifestsOf(cell, 'old').config.metadata;
    await kubectl(['delete', 'configmap', '-n', stage.namespace, name]);
  }
  const check = cell.change === 'good' ? checkGoodChange(before) : checkBadChange(cell);
  await until('the rollout has ended', () => poll(stage, cell, check), ROLLOUT_TIMEOUT_MS);
  if (cell.workload !== 'stateful') return;
  const listUids = ({ pods }: Seen) => pods.map(({ uid }) => uid).toSorted();
  assert.deepEqual(listUids(await observe(stage, cell)), listUids(before), 'no pod was replaced');
}

function checkGoodChange(before: Seen): Check {
  const uids = new Set(before.pods.map(({ uid }) => uid));
  return (now) => {
    assertReadyIsAccurate(now);
    for (const { uid, config } of now.pods) if (config !== undefined) uids.add(uid);
    const started = uids.size - before.pods.length;
    assert.ok(started <= now.replicas, `${started} pods were started for ${now.replicas}`);
    const serving = now.pods.filter(({ serves }) => serves);
    assert.ok(
      serving.length >= Math.max(1, now.replicas - 1),
      `more than one pod is unavailable: ${JSON.stringify(now.pods)}`,
    );
    return now.isReady && allServe(now, 'good');
  };
}

function checkBadChange({ way, workload, change }: Cell): Check {
  const hasSecondTry = way === 'edit' && change === 'errors';
  // With Auto, a canary that has reloaded may serve until its successor has proved the files.
  const podsPerTry = workload === 'auto' && way === 'edit' ? 2 : 1;
  const maxReached = podsPerTry * (hasSecondTry ? 2 : 1);
  // Only a person can give a StatefulSet its old pod spec back.
  const canGoBack = workload !== 'statefulset' || (way !== 'release' && way !== 'env');
  const reached = new Set<string>();
  return (now) => {
    const { status, pods } = now;
    assertReadyIsAccurate(now);
    const changed = pods.filter(({ config }) => config === change);
    for (const { uid } of changed) reached.add(uid);
    assert.ok(changed.length <= podsPerTry, `${changed.length} pods have the change at once`);
    assert.ok(reached.size <= maxReached, `the change reached ${reached.size} pods in total`);

    // A pod that reloads needs no second try if it recovers on the old files.
    const isSecondTryOver =
      status.quarantined?.some(({ final, reason }) => final || reason === 'GateFailed') ?? false;
    // The second try can reach its pod between our reads of the status and of the pods.
    const isInSecondTry = reached.size >= 2 && !isSecondTryOver;
    const isServed = changed.some(({ serves }) => serves);
    if (isServed && !isInSecondTry)
      assert.notEqual(status.outcome, 'RolledBack', 'RolledBack while a pod serves the change');

    if (status.phase !== 'Degraded') return false;
    if (hasSecondTry && !isSecondTryOver) return false;
    assert.notEqual(reached.size, 0, 'Degraded although no pod had the change');
    return !canGoBack || allServe(now, 'old');
  };
}

function assertReadyIsAccurate({ status, isReady, pods }: Seen): void {
  // Until the operator has seen the change, the status is about the old config.
  const isSeen = (status.rollout ?? 0) > 0;
  const hasOldPods = pods.some(({ config }) => config === 'old');
  if (isSeen && hasOldPods) assert.ok(!isReady, 'Ready while pods have the old config');
}

/** `observe` also sends requests to the app, so POLL_MS sets the rate of the app's traffic. */
async function poll(stage: Stage, cell: Cell, check: Check): Promise<boolean> {
  return check(await observe(stage, cell)) || sleep(POLL_MS, false);
}

function apply({ namespace }: Stage, items: readonly object[]): Promise<string> {
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  return kubectl(['apply', '-n', namespace, '-f', '-'], list);
}
