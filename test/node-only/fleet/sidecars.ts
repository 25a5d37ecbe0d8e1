/**
 * The sidecars of replaced-pods.ts, and the reloads of their apps. A sidecar swaps the files at
 * once, and the app then loads them for `App.reloadsInMs`. With `verify`, the ack waits for that.
 */

import type { Assignment, Revision, Running } from '../../../lib/model/situation.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { Fleet } from './fleet.ts';

export type PodFiles = Running & { readonly revision: Revision };

export type AppReload = {
  readonly until: number;
  /** The files that the app had loaded before. */
  readonly from: PodFiles;
  /** The assignment whose ack is waiting for `verify`, or null without a `verify`. */
  readonly asked: (Assignment & { readonly at: number }) | null;
};

export function swapFiles(fleet: Fleet, assignment: Assignment): void {
  const { app, files, reloads, now } = fleet;
  const { uid, revision } = assignment;
  const pod = fleet.pods.find((it) => it.uid === uid);
  if (pod?.begunAt === undefined)
    return void files.set(uid, { revision, at: now, proof: 'Booted' });
  fleet.log(`reload ${uid}`);
  // Like a Go program, the app catches the signal from its start. So its sidecar sees no obstacle.
  const isRunning = pod.trouble === undefined && pod.firstReadyAt === undefined;
  const isStarting = isRunning && now + fleet.cluster.nodesAheadMs < pod.begunAt + app.startsInMs;
  if (isStarting) fleet.endedByTrigger.add(uid);
  const from = reloads.get(uid)?.from ?? files.get(uid);
  files.set(uid, { revision, at: now, proof: app.hasVerify ? 'Confirmed' : 'Delivered' });
  // A crashing app reads the files at its next start.
  if (app.reloadsInMs === 0 || from === undefined || pod.trouble !== undefined) return;
  const asked = app.hasVerify ? { ...assignment, at: now } : null;
  reloads.set(uid, { until: now + app.reloadsInMs, from, asked });
}

/** Apps finish loading, and sidecars with `verify` confirm that. */
export function finishReloads(fleet: Fleet): void {
  for (const [uid, { until, asked }] of fleet.reloads) {
    if (fleet.now < until) continue;
    fleet.reloads.delete(uid);
    if (asked) report(fleet, uid, { revision: asked.revision, at: fleet.now, proof: 'Confirmed' });
  }
}

/** As sidecar/runtime/repeat-probes.ts does. */
export function repeatProbes(fleet: Fleet): void {
  const { app, policy, now } = fleet;
  if (app.hasVerify || app.probe?.kind !== 'http') return;
  for (const { uid } of fleet.pods) {
    const files = fleet.files.get(uid);
    if (files?.proof !== 'Delivered' || files.isServing) continue;
    const isProbing = now > files.at && now <= files.at + policy.timeoutMs;
    if (isProbing && !fleet.down.has(uid)) report(fleet, uid, { ...files, isServing: true });
  }
}

/** The files that the pod's sidecar has last acknowledged. */
export function acknowledgedFiles({ reloads, files }: Fleet, { uid }: Pod): PodFiles | undefined {
  const reload = reloads.get(uid);
  return reload?.asked ? reload.from : files.get(uid);
}

function report(fleet: Fleet, uid: string, files: PodFiles): void {
  fleet.files.set(uid, files);
  fleet.reconciledInputs = null;
}
