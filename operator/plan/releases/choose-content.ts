/**
 * Chooses what rolls out next if the sources have both an edit and a renewed Secret. The renewal
 * usually goes first, so that no edit lets a certificate expire, and a failure has only one cause.
 * For example, stable has config A0 and password P0, and the sources have A1 and P1:
 * 1. A0 with P1 rolls out. This is the `renewal`. It hides the edit from the planner meanwhile.
 * 2. A1 with P1 follows. This is the `live` content. It is tried even if step 1 failed, because the
 *    password may belong to a new user in A1.
 *
 * operator/observe/revisions/renewal-first.ts calls this before the plan is made, so the rest of
 * the planner sees only the chosen content.
 */

import type { Harm } from '../../../lib/model/delivery.ts';
import { isByPerson } from '../../../lib/model/reasons.ts';
import type {
  Millis,
  Owner,
  PresentSource,
  Progress,
  Revision,
  Situation,
} from '../../../lib/model/situation.ts';
import { causeOf, digestSpecs } from '../state/index.ts';
import { hasOlderPods } from './release-stages.ts';

/** A template that is younger than this came together with the live content. */
const NEW_TEMPLATE_MS: Millis = 300_000;

/** A failed edit may have needed a new password, so it is tried once more after a renewal. */
const MAX_TRIES = 2;

/** The two parts of a revision, each as one digest: what people write, and what machines renew. */
export type ContentParts = { readonly written: string; readonly renewed: string };

export type RenewalTraits = Pick<
  PresentSource,
  'isRenewal' | 'includesRenewal' | 'hidesEdit' | 'isSpent' | 'renewsCandidate' | 'splitsChange'
>;

/** The sources differ from stable, and a machine renews at least one of them. */
type ContentFacts = Pick<Situation, 'workloads' | 'now'> & {
  readonly progress: Progress;
  readonly live: ContentParts & { readonly revision: Revision };
  readonly stable: ContentParts;
  /** Undefined if there is no candidate, or if its content is unknown. */
  readonly candidate: ContentParts | undefined;
  /** The parts of a revision in quarantine, if they are known. */
  readonly partsOf: (revision: Revision) => ContentParts | undefined;
  /** When each source that people write was last edited. */
  readonly editTimes: readonly Millis[];
};

type NextContent =
  | { readonly kind: 'live' | 'renewal'; readonly traits: RenewalTraits }
  /**
   * Nothing rolls out: A1 has used up its tries with older passwords, or a person has stopped it.
   * The edit takes the name of its last failed revision, so that it stays in quarantine.
   */
  | { readonly kind: 'spent'; readonly traits: RenewalTraits; readonly name: Revision };

/** With NextStart there is only one next pod, and it has to get a renewal and an edit together. */
export function separatesRenewals(harm: Harm | null, alwaysReplacesPods: boolean): boolean {
  return harm === null || !alwaysReplacesPods;
}

export function chooseNextContent(facts: ContentFacts): NextContent {
  const { progress, live, stable, partsOf } = facts;
  // A person has undone the live content. Rolling out its renewal would supersede that undo.
  if (progress.undone === live.revision) return { kind: 'live', traits: {} };
  if (live.written === stable.written) return { kind: 'live', traits: { isRenewal: true } };
  if (joinsEditAtZero(facts))
    return { kind: 'live', traits: { includesRenewal: true, renewsCandidate: true } };

  const failed = progress.quarantined.flatMap(({ revision, reason }) => {
    const parts = revision === live.revision ? live : partsOf(revision);
    return parts === undefined ? [] : { ...parts, revision, reason };
  });
  // The failures of A1, with any password.
  const editFailures = failed.filter(({ written }) => written === live.written);
  const lastTry = editFailures.at(-1);
  const isRenewed = live.renewed !== stable.renewed;
  const hidesEdit = lastTry ? 'failed' : 'untried';
  const liveContent: NextContent = { kind: 'live', traits: { includesRenewal: isRenewed } };
  const renewal: NextContent = { kind: 'renewal', traits: { isRenewal: true, hidesEdit } };
  if (mustRollOutTogether(facts, lastTry !== undefined)) return liveContent;

  const failedWithP1 = failed.filter(({ renewed }) => renewed === live.renewed);
  const hasRenewalFailed = failedWithP1.some(({ written }) => written === stable.written);
  if (isRenewed && !hasRenewalFailed) return renewal;
  const liveFailure = failedWithP1.find(({ written }) => written === live.written);
  const wasStoppedByPerson = editFailures.some(({ reason }) => isByPerson(reason));
  const hasTryLeft = editFailures.length < MAX_TRIES && !wasStoppedByPerson;
  if (hasTryLeft && !liveFailure) return liveContent;

  // Nothing is left to try, so the rest only chooses the failed content that the planner sees. That
  // content stays in quarantine and is reported, unless judge/another-try.ts tries it again.
  // If the gate `errors` has only suspected the edit, the same revision gets a second try.
  if (liveFailure?.reason === 'Suspected') return liveContent;
  // The planner tries a refused renewal again if stable stops working.
  if (isRenewed) return renewal;
  if (liveFailure) return liveContent;
  return { kind: 'spent', traits: { isSpent: true }, name: lastTry?.revision ?? live.revision };
}

/** Whether the live content rolls out after all, in place of the chosen content. */
export function overridesChoice(
  { hidesEdit }: RenewalTraits,
  { wasOff, hasRevokedValue }: Readonly<Record<'wasOff' | 'hasRevokedValue', boolean>>,
): boolean {
  // While we were off, pods may have got the edit together with the renewal.
  const mayHideFix = hidesEdit === 'untried' && wasOff;
  // A renewal alone is stable plus the renewed Secret. If stable has a revoked value, no pod may
  // get that combination.
  return mayHideFix || hasRevokedValue;
}

/** The next pods are to start on the edit that is waiting for them, so the renewal joins it. */
function joinsEditAtZero({ progress, live, candidate, workloads }: ContentFacts): boolean {
  const wantsPods = workloads.some(({ wanted }) => wanted > 0);
  const isEditWaiting = progress.isAtZero && progress.failed === null && !wantsPods;
  return (
    isEditWaiting && progress.candidate !== live.revision && candidate?.written === live.written
  );
}

/**
 * Whether the running rollout of an edit goes on although a renewal has come. A moving rollout
 * does. A held or overdue one lets the renewal go first, unless the edit may be a fix: its first
 * wave is waiting for pods that were already failing, and the renewal would wait for them, too.
 */
function keepsItsTurn(progress: Progress): boolean {
  const { pace, failed, waves, bakeStartedAt, unhealthy } = progress;
  if (pace === 'Moving') return true;
  const isFillingFirstWave = waves.length === 1 && bakeStartedAt === null;
  const werePodsFailingBefore = unhealthy.length > 0;
  return isFillingFirstWave && failed === null && werePodsFailingBefore;
}

/** Whether the edit and the Secret roll out as one revision, instead of the Secret first. */
function mustRollOutTogether(facts: ContentFacts, hasEditFailed: boolean): boolean {
  const { progress, live, workloads, editTimes, now } = facts;
  if (progress.candidate === live.revision && keepsItsTurn(progress)) return true;
  const hasNewSpec =
    progress.stableSpecs != null && digestSpecs(workloads) !== progress.stableSpecs;
  const hasNewRelease = workloads.some((owner) => isJustReleased(owner, now));

  // A failed edit may work in a new pod spec. `kubectl rollout restart` does not bring one.
  if (hasEditFailed) return hasNewRelease && hasNewSpec;
  // A release may need both its edit and its Secret.
  if (hasNewRelease) return true;
  // An edit that came after a stuck renewal began may be its fix.
  const isRenewalStuck = progress.pace !== 'Moving' && causeOf(progress).renews;
  if (isRenewalStuck && editTimes.some((at) => at > (progress.startedAt ?? 0))) return true;
  // With several workloads, the digest does not tell whose spec is new.
  if (!hasNewSpec || workloads.length !== 1) return false;
  // If all new pods get the new spec, the renewal alone would give that spec the old config.
  return !workloads.some(canMakeOldPods);
}

/** A young template is replacing older pods. */
function isJustReleased(owner: Owner, now: Millis): boolean {
  const [newest] = owner.templates;
  return newest !== undefined && now < newest.since + NEW_TEMPLATE_MS && hasOlderPods(owner);
}

/** An older ReplicaSet still wants pods. Only a Deployment's templates have a size. */
function canMakeOldPods({ templates }: Owner): boolean {
  return templates.slice(1).some(({ size = 0 }) => size > 0);
}
