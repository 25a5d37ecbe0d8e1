import { millis } from '../../../../crds/duration.ts';
import type { ReloadPolicyStatus } from '../../../../crds/reload-policy-status.ts';
import { rememberedIn } from '../../../../lib/policy/policy-status.ts';
import { allowedFailures } from '../../../../operator/plan/pods/index.ts';
import { CUT_OFF_MS } from '../../../../sidecar/runtime/follow-live.ts';
import { temperOf } from '../content.ts';
import type { Operator } from '../operator.ts';
import { accepted, frameOf, holds, isAllReady, isLate, isLive } from './facts.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';
import { wrongGates } from './measured.ts';

/** The tempers (see content.ts) that no app can reload or start with. */
const NEVER_PASS = ['bad', 'crash'];

/**
 * I2: a wave is never published before its opening is recorded. A wave opens only after the
 * previous one has passed its gates (I13: unknown is not passed), and with an approval if it needs
 * one. A recorded promotion replaces both.
 */
export function recordedFirst(judge: Judge): Partial<Hooks> {
  const { broken, check, textOf, contentOf } = judge;
  const stables = new Set<string | undefined>();
  return {
    onAssignSend: (operator, pod, assign) => {
      const frame = frameOf(judge, operator, pod, assign);
      if (frame === null)
        return check(
          'recorded before published (I2)',
          isLate(operator),
          () => `${pod.name} is assigned ${assign.revision}`,
        );
      const { status } = frame;
      const isNamed = [status.candidateRevision, status.stableRevision].includes(assign.revision);
      check(
        'recorded before published (I2)',
        !frame.isNew || isNamed,
        () => `${pod.name} is newly assigned ${assign.revision}, which status does not name`,
      );
    },
    onStatusWritten: (operator, { status: before = {} }, { status: after = {} }) => {
      const isNewRollout = after.rollout !== before.rollout;
      const opened = isNewRollout ? 0 : (before.waves?.length ?? 0);
      const isOpening = (after.waves?.length ?? 0) > opened;
      const isSuccess = after.outcome === 'Succeeded' && before.outcome !== 'Succeeded';
      const isAdopted = after.reasons?.some(({ reason }) => reason === 'AdoptedLive');
      if (isAdopted && after.stableRevision !== before.stableRevision) {
        stables.add(after.stableRevision);
        return checkAllCutOff(operator);
      }
      check(
        'a reconcile opens at most one wave',
        (after.waves?.length ?? 0) <= opened + 1,
        () => `${opened} were open, and now ${after.waves?.length}`,
      );
      // Actions on the previous rollout do not apply to a new one.
      const acknowledged = isNewRollout ? {} : before;
      const promote = accepted(acknowledged, 'promote');
      const isPromoted = promote !== undefined && (promote.wave === null || promote.wave > opened);
      stables.add(after.stableRevision);
      if (isOpening && isGoingBack(after))
        check(
          'only a previously stable revision skips waves (I18)',
          stables.has(after.candidateRevision),
          () => `${after.message}`,
        );
      else if (isOpening)
        checkApproval(
          operator,
          after,
          opened,
          isPromoted || accepted(acknowledged, 'approve')?.wave === opened + 1,
        );
      if ((isSuccess || (isOpening && opened > 0)) && !isPromoted)
        checkWavePassed(operator, before, after, isSuccess);
      if (isSuccess)
        check(
          'rollouts and waves are not skipped',
          before.waves?.at(-1)?.upTo === '100%',
          () => `it ended in a wave of ${before.waves?.at(-1)?.upTo}`,
        );
    },
  };

  /** No wave passes for an edit that the sidecars copy themselves. They must really do that. */
  function checkAllCutOff({ observed: { pods, reports, at }, since }: Operator): void {
    const early = pods.filter(isLive).filter(({ uid }) => {
      const link = reports.get(uid)?.link;
      const silentSince = link?.kind === 'away' ? link.since : since;
      return link?.kind === 'connected' || at - silentSince < CUT_OFF_MS;
    });
    check(
      'an edit is stable without a wave only if all sidecars are cut off (I2)',
      early.length === 0,
      () => `${early.map(({ name }) => name).join(', ')} may still report`,
    );
  }

  function checkApproval(
    { observed }: Operator,
    { waves = [] }: ReloadPolicyStatus,
    opened: number,
    isApproved: boolean,
  ): void {
    const upTo = waves.at(-1)?.upTo;
    const wave = observed.policy?.spec.waves.find((it) => String(it.upTo) === upTo);
    check(
      'a wave that needs approval opens only with it (I2)',
      wave?.approval !== 'Required' || isApproved,
      () => `wave ${opened + 1} opened`,
    );
    check(
      'the approver is recorded',
      (waves.at(-1)?.approvedBy !== undefined) === isApproved,
      () => `wave ${opened + 1}: ${waves.at(-1)?.approvedBy}`,
    );
  }

  /** Checks the bake, the pods and the gates of a wave that has ended, as the operator saw them. */
  function checkWavePassed(
    { observed }: Operator,
    before: ReloadPolicyStatus,
    after: ReloadPolicyStatus,
    isSuccess: boolean,
  ): void {
    const { policy, pods, reports, at } = observed;
    if (policy === null)
      return broken('recorded before published (I2)', 'a wave passed without a policy');
    const { waves, maxFailures } = policy.spec;
    const upTo = before.waves?.at(-1)?.upTo;
    const content = contentOf(before.candidateRevision) ?? '';
    const live = pods.filter(isLive);
    const asked = live.filter(({ uid }) => holds(reports.get(uid), content, before));
    // A cure has no bakes (I20). It may begin only while most of the other pods are not Ready.
    const others = live.filter((pod) => !asked.includes(pod));
    const isStableDown = others.filter(isAllReady).length < others.length / 2;
    const isCure = rememberedIn(before).isCure || (rememberedIn(after).isCure && isStableDown);
    const { bake = '0s', minBake = bake } =
      waves.find((it) => String(it.upTo) === upTo) ?? waves.at(-1) ?? {};
    const shortestMs = isSuccess ? millis(bake) : Math.min(millis(bake), millis(minBake));
    const bakeMs = isGoingBack(before) || isCure ? 0 : shortestMs;
    // The bake's start may be in the future if the clock was set back.
    const since =
      before.bakeStartTime === undefined ? at : Math.min(at, Date.parse(before.bakeStartTime));
    check(
      'a wave opens only when the bake is over (I2)',
      at - since >= bakeMs,
      () => `${at - since} ms of ${bakeMs}`,
    );

    const good = asked.filter((pod) => {
      const report = reports.get(pod.uid);
      return (
        report?.link.kind === 'connected' &&
        report.asked === null &&
        report.running?.content === content &&
        isAllReady(pod)
      );
    });
    const bad = asked.length - good.length;
    const { forgiven } = rememberedIn(before);
    const allowed = allowedFailures(maxFailures, live.length) + forgiven;
    const isProved = good.length > 0 || (bad <= forgiven && !isSuccess);
    check(
      'a pod in an unknown state does not count as passed (I13)',
      isProved && bad <= allowed,
      () => `${bad} of ${asked.length} are not on it, and ${allowed} may fail`,
    );
    const temper = temperOf(textOf(content));
    check(
      'a revision that every app refuses gets no further than the first wave',
      !NEVER_PASS.includes(temper) || forgiven > 0,
      () => `${temper} passed wave ${before.wave}`,
    );
    const wrong = isGoingBack(before) ? [] : wrongGates(observed, before);
    check('a wave opens only after the gates have passed (I2)', wrong.length === 0, () =>
      wrong.join('; '),
    );
  }
}

function isGoingBack(status: ReloadPolicyStatus): boolean {
  return rememberedIn(status).noWaves === 'GoingBack';
}
