/** Finds where an undo goes. The operator, the status and the plugin all ask this. */

import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { stableIn } from '../../crds/reload-policy-status.ts';
import type { Revision, RevisionRequest } from '../model/situation.ts';
import { revisionName } from '../sources/content.ts';
import type { SourceRef } from '../sources/revisions.ts';
import { shortenDigests } from '../text/cut.ts';
import { keptRevisions } from './policy-reloads.ts';

type UndoChoice =
  | { readonly revision: Revision; readonly refusal: null }
  | { readonly refusal: string };

/** Where an undo without `--to` goes, or why it goes nowhere. `reloads` is oldest first. */
export function chooseUndoTarget(policy: ReloadPolicy, reloads: readonly Reload[]): UndoChoice {
  const { name } = policy.metadata;
  const whyNothing = whyNothingToUndo(policy, reloads);
  if (whyNothing !== null) return { refusal: `${whyNothing}: undo changes nothing without --to` };
  const revision = previousStable(policy, reloads);
  if (revision === null)
    return { refusal: `the previous revision of ${name} is not recorded: specify one with --to` };
  // After an undo from r2 to r1, the previous stable revision is r2, so a second undo would ask for
  // the bad revision again. The operator would refuse that too, but would advise a retry of r2.
  if (policy.status?.quarantined?.some((it) => it.revision === revision))
    return {
      refusal: `${name} is already undone: ${shortenDigests(revision)} was rolled back. To go back further, pick a revision from \`kubectl reload history ${name}\`, and give it to --to`,
    };
  return { revision, refusal: null };
}

export const BLANK_REQUEST = {
  reload: '',
  revision: '',
  rollout: null,
  by: '',
  reason: '',
  missing: null,
};

/** The request that the planner would get for an undo to that revision. */
export function toUndoRequest(
  revision: Revision,
  policy: ReloadPolicy,
  reloads: readonly Reload[],
): RevisionRequest {
  const missing = whyNotKept(revision, policy, reloads);
  const asked: RevisionRequest = { ...BLANK_REQUEST, kind: 'goTo', revision, missing };
  return findUndoTarget(asked, policy, reloads)?.request ?? asked;
}

/**
 * An undo restores only ConfigMaps, so its target may be a new revision. Null if it needs no
 * content.
 */
export function findUndoTarget(
  request: RevisionRequest,
  policy: ReloadPolicy,
  reloads: readonly Reload[],
) {
  const { stableRevision, candidateRevision, quarantined = [] } = policy.status ?? {};
  // A refused revision must keep its name, so that it is refused again.
  const known = [stableRevision, candidateRevision, ...quarantined.map((it) => it.revision)];
  const earlier = keptRevisions(policy, reloads).get(request.revision);
  if (earlier === undefined || known.includes(request.revision)) return null;
  const { name, sources } = withStableSecrets(policy, earlier);
  const missing =
    name === stableRevision
      ? `${request.revision} differs from the stable revision only in Secrets, and an undo restores only ConfigMaps. To undo an earlier edit of a ConfigMap, name its previous revision with --to. Write an old value into a Secret only if it is still valid`
      : null;
  return { request: { ...request, revision: name, missing }, sources };
}

/**
 * An earlier revision's ConfigMaps with the Secrets of stable. Its own Secrets are never read
 * again.
 */
export function withStableSecrets(
  { status }: ReloadPolicy,
  earlier: readonly SourceRef[],
): { readonly name: Revision; readonly sources: readonly SourceRef[] } {
  const secrets = stableIn(status)?.sources.filter(({ kind }) => kind === 'Secret') ?? [];
  const sources = [...earlier.filter(({ kind }) => kind !== 'Secret'), ...secrets];
  return { name: revisionName(sources), sources };
}

/** A message lists at most this many revisions. */
const MAX_NAMED_REVISIONS = 5;

/** An Undo can only go to a revision whose content the operator has kept. */
export function whyNotKept(
  revision: Revision,
  policy: ReloadPolicy,
  reloads: readonly Reload[],
): string | null {
  const kept = [...keptRevisions(policy, reloads).keys()];
  return kept.includes(revision)
    ? null
    : `revision "${revision}" is not kept: ${describeKept(kept)}`;
}

/** The quotes keep each name whole in the message, because a ReloadRequest needs all 16 digits. */
function describeKept(kept: readonly Revision[]): string {
  if (kept.length === 0) return 'none is';
  const named = kept.slice(0, MAX_NAMED_REVISIONS).map((revision) => `"${revision}"`);
  const omitted = kept.length - named.length;
  const more = omitted > 0 ? `, and ${omitted} more` : '';
  return `the available revisions are ${named.join(', ')}${more}`;
}

/**
 * The revision that the pods ran before the current stable one. Null if no Reload records it.
 * `reloads` is oldest first.
 */
export function previousStable(
  { metadata, status }: ReloadPolicy,
  reloads: readonly Reload[],
): string | null {
  const rolloutOfStable = reloads
    .filter(({ spec }) => spec.policy === metadata.name)
    .findLast(
      (it) =>
        it.spec.revision === status?.stableRevision &&
        it.spec.revision !== it.spec.from &&
        it.status?.outcome === 'Succeeded',
    );
  return rolloutOfStable?.spec.from ?? null;
}

/**
 * Whether the rollout only replaced pods, as `kubectl reload pin` and `leave` do. Both the revision
 * and the pod templates stayed the same.
 */
function isRestart({ spec, status }: Reload): boolean {
  return spec.revision === spec.from && status?.templates === undefined;
}

/**
 * Says why the last rollout left nothing to undo, or returns null. For example, if r3 failed and
 * was rolled back to r2, an undo would go on to r1 and discard the good r2. `reloads` is oldest
 * first.
 */
function whyNothingToUndo(
  { metadata: { name }, status = {} }: ReloadPolicy,
  reloads: readonly Reload[],
): string | null {
  const rollouts = reloads.filter(({ spec }) => spec.policy === name);
  const current = rollouts.find(({ spec }) => spec.rollout === status.rollout);
  // A restart changes no content, so the rollout before it counts.
  const last =
    current !== undefined && isRestart(current)
      ? rollouts.findLast((it) => !isRestart(it))
      : current;
  // The policy's status describes the current rollout. A Reload describes an earlier one.
  const { rollout = 0, outcome } =
    last === current ? status : { rollout: last?.spec.rollout, outcome: last?.status?.outcome };
  if (rollout === 0) return null;
  if (outcome !== 'Succeeded')
    return `${name}-${rollout} did not succeed, so its revision never became stable`;
  const isTemplateAlone = last !== undefined && last.spec.revision === last.spec.from;
  return isTemplateAlone
    ? `${name}-${rollout} changed only a pod template, which kubectl rollout undo takes back`
    : null;
}
