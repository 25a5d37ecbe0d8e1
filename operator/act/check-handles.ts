/** Lets the sidecar of each Ready pod check the policy's handle, and reads the results. */

import { targetContainer } from '../../crds/handles/handle.ts';
import type { Command } from '../../crds/handles/handle-kind.ts';
import { listCommands } from '../../crds/reload-policy.ts';
import type { Millis, Uid } from '../../lib/model/situation.ts';
import { type Check, digestHandle } from '../../lib/protocol/protocol.ts';
import { MAX_READ_WATCH_MS } from '../../lib/protocol/reads.ts';
import { listAppNames, type Pod } from '../../lib/workloads/pods.ts';
import type { Observed } from '../observe/observe.ts';
import type { ActContext } from './act-context.ts';
import { appOf, handleOf } from './publish.ts';

/** A pod without a readiness probe is Ready before its app has started. */
const UNPROBED_START_MS: Millis = 30_000;

export function checkHandles(
  { policy: { spec }, pods, addresses, situation }: Observed,
  { link }: Pick<ActContext, 'link'>,
): void {
  const handle = handleOf(spec);
  const digest = digestHandle(handle);
  const container = targetContainer(spec.handle);
  let last: Check | undefined;
  for (const [uid, address] of addresses) {
    const pod = pods.get(uid);
    if (pod?.readySince === undefined) continue;
    const { containerId } = appOf(pod, container);
    const readyMs = Math.max(0, Math.round(situation.now - pod.readySince));
    const graceMs = pod.isUnprobed ? Math.max(0, UNPROBED_START_MS - readyMs) : 0;
    const startedAt =
      (pod.firstReadyAt ?? pod.readySince) + (pod.isUnprobed ? UNPROBED_START_MS : 0);
    const startLeftMs = Math.max(
      Math.min(Math.round(startedAt - situation.now), graceMs),
      -MAX_READ_WATCH_MS,
    );
    // The link keeps each check, so pods with equal ones share the object.
    if (
      last?.containerId !== containerId ||
      last.graceMs !== graceMs ||
      last.startLeftMs !== startLeftMs
    )
      last = { type: 'check', digest, handle, containerId, graceMs, startLeftMs };
    link.check(address, last);
  }
}

/** The faults of the present handle, by pod. An app that is down says nothing about the handle. */
export function findHandleFaults(
  { policy: { spec }, pods, addresses }: Observed,
  { link }: Pick<ActContext, 'link'>,
): ReadonlyMap<Uid, string> {
  const faults = new Map<Uid, string>();
  if (spec.handle.restart !== undefined) return faults;
  const digest = digestHandle(handleOf(spec));
  const commands = listCommands(spec);
  for (const [uid, address] of addresses) {
    const pod = pods.get(uid);
    if (pod?.readySince === undefined) continue;
    const fault = checkContainers(pod, commands) ?? link.handleFault(address, digest);
    if (fault !== null) faults.set(uid, fault);
  }
  return faults;
}

/** A sidecar cannot notice this mistake: it asks the container that its pod was created with. */
function checkContainers(pod: Pod, commands: readonly Command[]): string | null {
  const wrong = commands.find(({ container }) => !listAppNames(pod).includes(container));
  if (wrong === undefined) return null;
  return `there is no container ${wrong.container}: set ${wrong.field ?? 'handle.exec'}.container to one of ${listAppNames(pod).join(', ')}`;
}
