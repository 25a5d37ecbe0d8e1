/** Says what in a policy can show that its pods run an edit. */

import { isOnlyKill } from '../../crds/handles/ends-in-signal.ts';
import { commandOf, confirmsEdits } from '../../crds/handles/handle.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { withoutHash } from '../../crds/source.ts';
import { hasChosenHandle } from '../inject/claim.ts';
import { type ReloadSetup, sayHowToGetAuto } from '../model/delivery.ts';
import { keyOfSource } from '../sources/source-cache.ts';

type ChosenDelivery = Readonly<Record<'source' | 'delivery' | 'reason', string>>;

/**
 * The sources whose reload a profile judges, by the answer of the program's endpoint or by its log.
 * An annotation or the harm of a restart may choose Watch for files that the program never rereads.
 */
export function listProfiledSources(
  policy: ReloadPolicy,
  deliveries: readonly ChosenDelivery[],
): readonly string[] {
  const { handle, gates } = policy.spec;
  const wouldSeeRefusal = handle.http !== undefined || gates.refusal !== undefined;
  if (!hasChosenHandle(policy) || !wouldSeeRefusal) return [];
  const isReloaded = ({ delivery, reason }: ChosenDelivery) =>
    delivery === 'Reload' ||
    (delivery === 'Watch' && (reason === 'ProgramWatches' || reason === 'ReloaderContainer'));
  return deliveries.filter(isReloaded).map(({ source }) => withoutHash(source));
}

/** False if a good edit would leave the reloaded pods unknown, until a pod starts on it. */
export function canConfirm(policy: ReloadPolicy): boolean {
  const { spec, status } = policy;
  const checksFiles = spec.handle.check !== undefined || spec.preflight.command !== undefined;
  // A read during a command may be that of the command.
  const { command } = commandOf(spec.handle) ?? {};
  const showsReads = command === undefined || isOnlyKill(command);
  const deliveries = (status?.deliveries ?? []).map((it) => ({ ...it, source: keyOfSource(it) }));
  return (
    spec.handle.restartOn?.auto === true ||
    confirmsEdits(spec.handle) ||
    (checksFiles && showsReads) ||
    listProfiledSources(policy, deliveries).length > 0
  );
}

export function describeSetup(policy: ReloadPolicy): ReloadSetup {
  const { restartOn, signal } = policy.spec.handle;
  return {
    isGenerated: hasChosenHandle(policy),
    isAuto: restartOn?.auto === true,
    harm: policy.status?.memory?.harm,
    signal: signal?.signal,
  };
}

/** For a policy that cannot confirm its reloads. */
export function adviseConfirmation(policy: ReloadPolicy): string {
  // The operator would overwrite an edit of a generated policy.
  const verify = `${hasChosenHandle(policy) ? 'write a policy with' : 'set'} handle.verify`;
  const getAuto = sayHowToGetAuto(describeSetup(policy));
  return getAuto === null ? verify : `${verify}, or ${getAuto}`;
}
