/**
 * Turns a workload's deliveries (how an edit of each source reaches its pods, as chosen by
 * choose-deliveries.ts) into the fields of its ReloadPolicy.
 */

import type { RefusalSpec } from '../../crds/gates/refusal.ts';
import type { Checker } from '../../crds/preflight.ts';
import { toSourceSpec, withoutHash } from '../../crds/source.ts';
import type { Delivery } from '../model/delivery.ts';
import type { Deliveries } from './choose-deliveries.ts';
import type { ConfigShape, SourceUse } from './config-shape.ts';
import { type KnownProgram, needsPathIn } from './recognize-programs.ts';

/** As in a manifest, without defaults. All are absent if no source needs the sidecar. */
export type DeliveryFields = {
  readonly sources?: readonly object[];
  readonly handle?: object;
  readonly gates?: { readonly refusal: RefusalSpec };
};

/**
 * Builds the policy's sources, handle and gate. `hasPinnedPods` is true if some pods were pinned
 * under an earlier delivery, such as Restart. They get an edit only by being replaced, so the
 * handle needs `restartOn`.
 */
export function toPolicyFields(
  deliveries: Deliveries,
  { uses }: Pick<ConfigShape, 'uses'>,
  hasPinnedPods = false,
): DeliveryFields {
  const usesWith = (...wanted: readonly Delivery[]) =>
    uses.filter(({ source }) =>
      deliveries.sources.some((it) => it.source === source && wanted.includes(it.delivery)),
    );
  const inSidecar = usesWith('Watch', 'Reload');
  if (inSidecar.length === 0) return {};

  const restarted = usesWith('Restart').map(({ source }) => withoutHash(source));
  const { isAuto: auto } = deliveries;
  const replacesPods =
    auto || hasPinnedPods || restarted.length > 0 || inSidecar.some(({ isVariable }) => isVariable);
  const restartOn = {
    ...(auto && { auto }),
    variables: true,
    ...(restarted.length > 0 && { sources: restarted }),
  };
  const refusal = findRefusalGate(deliveries.programs, inSidecar);
  return {
    sources: usesWith('Watch', 'Reload', 'Restart').map((it) =>
      toSourceSpec(withoutHash(it.source), it.isOptional),
    ),
    handle: { ...toHandle(deliveries.reloaded), ...(replacesPods && { restartOn }) },
    ...(refusal && { gates: { refusal } }),
  };
}

function toHandle(reloaded: KnownProgram | null): object {
  if (reloaded?.endpoint) return { http: reloaded.endpoint };
  if (reloaded?.profile.signal === undefined) return { fileWatch: {} };

  const { renewsWorkers, ...signal } = reloaded.profile.signal;
  return {
    signal: { ...signal, container: reloaded.container },
    ...(renewsWorkers && { verify: { workers: 'Renewed' } }),
  };
}

/**
 * Builds the gate that searches a program's log for signs that it has rejected its config. Prefers
 * a program that mounts one of the sources. There may be none, if a reloader renders the files for
 * it.
 */
function findRefusalGate(
  programs: readonly KnownProgram[],
  uses: readonly SourceUse[],
): RefusalSpec | undefined {
  const gates = programs.flatMap((program) => toRefusalGate(program, uses) ?? []);
  const mounting = uses.flatMap(({ directories }) => directories.map(({ container }) => container));
  return gates.find(({ container }) => mounting.includes(container)) ?? gates[0];
}

function toRefusalGate(program: KnownProgram, uses: readonly SourceUse[]): RefusalSpec | undefined {
  const { refusals = [], notRefusals = [], scansDirectories } = program.profile;
  if (refusals.length === 0) return undefined;
  // An update removes files that a scan has just listed. The program logs that, and scans again.
  const toleratesMissingFiles = scansDirectories && !uses.some((use) => needsPathIn(program, use));
  const ignore = [...notRefusals, ...(toleratesMissingFiles ? ['no such file or directory'] : [])];
  return {
    container: program.container,
    phrases: refusals,
    ...(ignore.length > 0 && { ignore }),
  };
}

/** The check command of the first program that has one. */
export function findCheckCommand({ programs }: Deliveries): Checker | undefined {
  const program = programs.find(({ profile }) => profile.check?.length);
  if (program === undefined) return undefined;
  const [config = ''] = program.paths;
  const command = program.profile.check?.map((word) => word.replace('{config}', config));
  return { container: program.container, command, timeout: '30s' };
}

/**
 * Whether an old and a new pod may run side by side, even if the workload wants only one. Every
 * container needs a profile that allows this, and replacing a pod must be harmless.
 */
export function canRunTwice({ programs, harm }: Deliveries, shape: ConfigShape): boolean {
  const allowing = programs.filter(({ profile }) => profile.canRunTwice);
  return harm === null && allowing.length > 0 && allowing.length === shape.programs.length;
}
