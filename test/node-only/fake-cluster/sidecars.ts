/**
 * The sidecars of replaced-pods.ts, and the reloads of their apps. A sidecar swaps the files at
 * once, and the app then loads them for `App.reloadsInMs`. With `verify`, the ack waits for that.
 */

import type { Assignment, Revision, Running } from '../../../lib/model/situation.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { noteSwap } from './app-reads.ts';
import type { FakeCluster } from './fake-cluster.ts';

export type PodFiles = Running & { readonly revision: Revision };

export type AppReload = {
  readonly until: number;
  /** The files that the app had loaded before. */
  readonly from: PodFiles;
  /** The assignment whose ack is waiting for `verify`, or null without a `verify`. */
  readonly asked: (Assignment & { readonly at: number }) | null;
};

export function swapFiles(fake: FakeCluster, assignment: Assignment): void {
  const { app, files, reloads, now } = fake;
  const { uid, revision } = assignment;
  const pod = fake.pods.find((it) => it.uid === uid);
  if (pod?.begunAt === undefined)
    return void files.set(uid, { revision, at: now, proof: 'Booted' });
  fake.log(`reload ${uid}`);
  noteSwap(fake, pod);
  // Like a Go program, the app catches the signal from its start. So its sidecar sees no obstacle.
  const isRunning = pod.trouble === undefined && pod.firstReadyAt === undefined;
  const isStarting = isRunning && now + fake.cluster.nodesAheadMs < pod.begunAt + app.startsInMs;
  if (isStarting) fake.endedByTrigger.add(uid);
  const from = reloads.get(uid)?.from ?? files.get(uid);
  files.set(uid, { revision, at: now, proof: app.hasVerify ? 'Confirmed' : 'Delivered' });
  // A crashing app reads the files at its next start.
  if (app.reloadsInMs === 0 || from === undefined || pod.trouble !== undefined) return;
  const asked = app.hasVerify ? { ...assignment, at: now } : null;
  reloads.set(uid, { until: now + app.reloadsInMs, from, asked });
}

/** Apps finish loading, and sidecars with `verify` confirm that. */
export function finishReloads(fake: FakeCluster): void {
  for (const [uid, { until, asked }] of fake.reloads) {
    if (fake.now < until) continue;
    fake.reloads.delete(uid);
    if (asked) report(fake, uid, { revision: asked.revision, at: fake.now, proof: 'Confirmed' });
  }
}

/** As sidecar/runtime/repeat-probes.ts does. */
export function repeatProbes(fake: FakeCluster): void {
  const { app, policy, now } = fake;
  if (app.hasVerify || app.probe?.kind !== 'http') return;
  for (const { uid } of fake.pods) {
    const files = fake.files.get(uid);
    if (files?.proof !== 'Delivered' || files.isServing) continue;
    const isProbing = now > files.at && now <= files.at + policy.timeoutMs;
    if (isProbing && !fake.down.has(uid)) report(fake, uid, { ...files, isServing: true });
  }
}

/** The files that the pod's sidecar has last acknowledged. */
export function acknowledgedFiles(
  { reloads, files }: FakeCluster,
  { uid }: Pod,
): PodFiles | undefined {
  const reload = reloads.get(uid);
  return reload?.asked ? reload.from : files.get(uid);
}

function report(fake: FakeCluster, uid: string, files: PodFiles): void {
  fake.files.set(uid, files);
  fake.reconciledInputs = null;
}
