/** Converts pods for the planner, from what their sidecars have reported. */

import { commandOf, confirmsEdits, targetContainer } from '../../../crds/handles/handle.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { sidecarOf } from '../../../lib/inject/claim.ts';
import type {
  Millis,
  Policy,
  Progress,
  Revision,
  TargetPod,
} from '../../../lib/model/situation.ts';
import type { RevisionContent } from '../../../lib/sources/content.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { revisionOfDetached, withLoads } from '../../plan/pods/index.ts';
import type { ObserveContext } from '../observe-context.ts';
import { withCrash } from './app-crash.ts';
import { withAppReads } from './app-reads.ts';
import { addressesIn, type Naming, sidecarPod } from './selected-pods.ts';
import { createLogLineReader } from './verify-log.ts';

export type SidecarInput = {
  readonly policy: ReloadPolicy;
  readonly planned: Policy;
  readonly progress: Progress | null;
  readonly contents: readonly RevisionContent[];
  readonly now: Millis;
};

/** `addresses` has the link address of each pod's sidecar, by the pod's uid. */
export function createSidecarReader(
  input: SidecarInput,
  addresses: ReadonlyMap<string, string>,
  topologyOf: (pod: Pod) => TargetPod['topology'],
  context: ObserveContext,
) {
  const { policy, planned, progress, now } = input;
  const { handle } = policy.spec;
  const nameOf = createNaming(input);
  const findSidecar = sidecarOf(policy);
  const container = targetContainer(handle);
  const verifiesLog = handle.verify?.log !== undefined;
  const confirmsEarly = commandOf(handle) !== null && (!handle.verify || verifiesLog);
  const confirms = confirmsEdits(handle) && !verifiesLog;
  const withLogLine = createLogLineReader(policy, progress, context);

  const convert = (pod: Pod): TargetPod => {
    const address = addresses.get(pod.uid);
    const report = context.link.report(address ?? '');
    const hasSidecar = address !== undefined;
    const unchecked = sidecarPod(pod, hasSidecar, report, topologyOf(pod), nameOf, container);
    const sidecar = findSidecar(pod);
    const converted = withCrash(withAppReads(unchecked, pod, report, sidecar), pod, sidecar);
    return withLogLine(confirmsEarly ? withCommandProof(converted, confirms) : converted, pod);
  };
  const findRunning = (address = '') => {
    const running = context.link.report(address)?.running;
    return running ? { ...running, revision: nameOf(running) ?? 'other' } : undefined;
  };
  return {
    convert,
    runningOf: (pod: Pod): Revision | undefined => findRunning(addresses.get(pod.uid))?.revision,
    /** With Auto, most pods have reloaded since their creation, so their pins say little. */
    runningOfRemoved: (pod: Pod): Revision | undefined => {
      if (planned.auto === undefined) return undefined;
      const running = findRunning(addressesIn([pod], policy).get(pod.uid));
      return running && revisionOfDetached(running, progress);
    },
    /** `replaced` are the same pods, converted for a rollout that replaces them. */
    withLoads(replaced: readonly TargetPod[], pods: readonly Pod[]): readonly TargetPod[] {
      if (planned.auto === undefined || progress?.candidate == null) return replaced;
      return withLoads(replaced, pods.map(convert), progress, { policy: planned, now });
    },
  };
}

/**
 * A sidecar does not know its command, and reports each exit code 0 as `Confirmed`. A command such
 * as `httpd -k graceful` ends before the reload does, and `kill -HUP 1` confirms nothing.
 */
function withCommandProof(pod: TargetPod, confirms: boolean): TargetPod {
  const { running } = pod;
  if (running?.proof !== 'Confirmed') return pod;
  if (!confirms) return { ...pod, running: { ...running, proof: 'Delivered' } };
  return { ...pod, running: { ...running, isConfirmedEarly: true } };
}

/** Returns a function that finds our name for the revision that a sidecar reports. */
function createNaming({ progress, contents }: SidecarInput): Naming {
  // A new leader does not read failed revisions. It knows their pods by the name that the sidecar
  // was told.
  const failed = progress?.quarantined
    .map(({ revision }) => revision)
    .filter((name) => !contents.some((it) => it.name === name));
  return ({ content, revision }) =>
    contents.find((it) => it.content === content)?.name ??
    failed?.find((name) => name === revision);
}
