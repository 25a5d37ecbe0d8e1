import { millis } from '../../../../crds/duration.ts';
import { rememberedIn } from '../../../../lib/policy/policy-status.ts';
import { isRequested } from './facts.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

const MAX_STATUS_BYTES = 16 * 1024;

/**
 * Checks each status that is written: rollouts have consecutive numbers and respect `paused` and
 * `minInterval`, only a successful candidate becomes stable, and the status stays small.
 */
export function rolloutsAreCounted({
  check,
  note,
  textOf,
  contentOf,
  context,
}: Judge): Partial<Hooks> {
  return {
    onStatusWritten: ({ observed }, { status: before = {}, spec }, { status: after }) => {
      if (after === undefined) return;
      const revisions = `stable ${textOf(contentOf(after.stableRevision))}, candidate ${textOf(contentOf(after.candidateRevision))}`;
      note(
        `recorded: ${revisions}, rollout ${after.rollout}, wave ${after.wave}, ${after.outcome ?? 'no outcome'}; ${after.phase}: ${after.message}`,
      );
      const bytes = Buffer.byteLength(JSON.stringify(after));
      check('status stays under 16 KiB', bytes < MAX_STATUS_BYTES, () => `${bytes} bytes`);

      const rollout = before.rollout ?? 0;
      const isBegun = after.rollout !== before.rollout && after.candidateRevision !== undefined;
      check(
        'rollouts are not skipped',
        after.rollout === rollout || isBegun,
        () => `${rollout} to ${after.rollout}`,
      );
      // A recreated policy continues the numbering of the existing Reloads.
      const previousReload = `web-${(after.rollout ?? 0) - 1}`;
      check(
        'rollouts are not skipped',
        !isBegun ||
          after.rollout === rollout + 1 ||
          context().api.tables.reloads.has(previousReload) ||
          observed.reloads.has(previousReload),
        () => `${rollout} to ${after.rollout}`,
      );
      if (isBegun) {
        check(
          'a paused policy starts nothing',
          !spec.paused ||
            observed.policy?.spec.paused === false ||
            rememberedIn(after).noWaves === 'GoingBack',
          () => `${after.candidateRevision} is a candidate`,
        );
        const sinceMs = Date.parse(after.startTime ?? '') - Date.parse(before.startTime ?? '');
        const isWithinMinInterval =
          before.startTime !== undefined &&
          Math.max(0, sinceMs) < millis(observed.policy?.spec.trigger.minInterval ?? '0s');
        check(
          'rollouts begin minInterval apart, except for requests and rollbacks',
          !isWithinMinInterval || isRequested(after) || rememberedIn(after).noWaves === 'GoingBack',
          () => `after ${sinceMs} ms`,
        );
        return;
      }
      if (after.stableRevision === before.stableRevision || before.stableRevision === undefined)
        return;
      const isSuccess = after.outcome === 'Succeeded' && before.outcome !== 'Succeeded';
      check(
        'only a successful candidate becomes stable',
        isSuccess && after.stableRevision === before.candidateRevision,
        () => `${after.stableRevision}`,
      );
    },
  };
}
