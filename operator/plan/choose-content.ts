/**
 * Chooses what rolls out next if the sources have both an edit and a renewed Secret. The renewal
 * usually goes first, so that no edit lets a certificate expire, and a failure has only one cause.
 * For example, stable has config A0 and password P0, and the sources have A1 and P1:
 * 1. A0 with P1 rolls out. This is the `renewal`. It hides the edit from the planner meanwhile.
 * 2. A1 with P1 follows. This is the `live` content. It is tried even if step 1 failed, because the
 *    password may belong to a new user in A1.
 */

import { isByPerson } from '../../lib/model/reasons.ts';
import type { Failure, Millis, Owner, Target } from '../../lib/model/situation.ts';
import { digestSpecs } from './targets.ts';

/** A template that is younger than this came together with the live content. */
const NEW_TEMPLATE_MS: Millis = 300_000;

/** A failed edit may have needed a new password, so it is tried once more after a renewal. */
const MAX_TRIES = 2;

/** The two parts of a revision, each as one digest: what people write, and what machines renew. */
export type ContentParts = { readonly written: string; readonly renewed: string };

export type ContentChoice = {
  /** What the sources have now. The written part differs from that of stable. */
  readonly live: ContentParts;
  readonly stable: ContentParts & Pick<Target, 'specs'>;
  /** The content in quarantine. */
  readonly failed: readonly (ContentParts & Pick<Failure, 'reason'>)[];
  /**
   * The live content is the candidate of a rollout that is moving.
   */
  readonly isLiveRollingOut: boolean;
  /**
   * The rollout of a renewal is not moving, and the edit may be the fix: the edit came after that
   * rollout began.
   */
  readonly isEditedWhileStuck: boolean;
  readonly workloads: readonly Owner[];
  readonly now: Millis;
};

/**
 * The first matching row wins. Content that is in quarantine does not roll out when it is returned
 * here. The planner only reports it, and steps/another-try.ts may try it again.
 *
 * | The sources have                                      | Result                     |
 * | ----------------------------------------------------- | -------------------------- |
 * | an edit and a Secret that must not be split           | `live`                     |
 * | a renewal that has not failed                         | `renewal`                  |
 * | an edit that is untried with this Secret, and may try | `live`                     |
 * | a renewal that has failed, and no second try is due   | `renewal`, in quarantine   |
 * | an edit that has failed with this Secret              | `live`, in quarantine      |
 * | an edit that has used up its tries with older Secrets | `spent`: nothing rolls out |
 */
export function chooseContent(choice: ContentChoice): 'renewal' | 'live' | 'spent' {
  const { live, stable, failed } = choice;
  const tries = failed.filter(({ written }) => written === live.written);
  if (mustRollOutTogether(choice, tries.length > 0)) return 'live';

  const withLiveSecrets = failed.filter(({ renewed }) => renewed === live.renewed);
  const renewalFailure = withLiveSecrets.find(({ written }) => written === stable.written);
  const liveFailure = withLiveSecrets.find(({ written }) => written === live.written);
  const isRenewed = live.renewed !== stable.renewed;
  if (isRenewed && renewalFailure === undefined) return 'renewal';

  const hasTryLeft = tries.length < MAX_TRIES && !tries.some(({ reason }) => isByPerson(reason));
  if (liveFailure === undefined && hasTryLeft) return 'live';
  // The gate `errors` has only suspected the edit, and tries the same revision once more.
  const awaitsSecondTry = liveFailure?.reason === 'Suspected';
  // All has failed. The planner gets the refused renewal, which it tries again if stable breaks.
  if (isRenewed && !awaitsSecondTry) return 'renewal';
  const isLiveInQuarantine = liveFailure !== undefined;
  return isLiveInQuarantine ? 'live' : 'spent';
}

/** Whether the edit and the Secret must not be split. */
function mustRollOutTogether(choice: ContentChoice, hasEditFailed: boolean): boolean {
  const { workloads, stable, isLiveRollingOut, isEditedWhileStuck, now } = choice;
  if (isLiveRollingOut) return true;
  const hasNewSpec = stable.specs !== undefined && digestSpecs(workloads) !== stable.specs;
  // A release may need both its edit and its Secret.
  const hasNewRelease = workloads.some((owner) => isJustReleased(owner, now));
  // A failed edit also needs a new pod spec. `kubectl rollout restart` is not enough.
  if (hasEditFailed) return hasNewRelease && hasNewSpec;
  // The edit may be the fix for what stops the renewal.
  if (hasNewRelease || isEditedWhileStuck) return true;
  // The renewal alone would give the new pod spec the old config. With several workloads, the
  // digest does not tell whose spec is new.
  return hasNewSpec && workloads.length === 1 && !workloads.some(canMakeOldPods);
}

function isJustReleased({ templates: [newest, ...older] }: Owner, now: Millis): boolean {
  if (newest === undefined || newest.isBack) return false;
  return now < newest.since + NEW_TEMPLATE_MS && older.some(({ hasPods }) => hasPods);
}

/** Only a Deployment's templates have a size. */
function canMakeOldPods({ templates }: Owner): boolean {
  return templates.slice(1).some(({ size = 0 }) => size > 0);
}
