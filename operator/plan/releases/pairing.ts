/**
 * Helm, Flux and Argo CD apply a template and its config a moment apart, in any order. Each waits
 * briefly for the other, so that they roll out as one target.
 */

import type { Millis, Situation, Template } from '../../../lib/model/situation.ts';
import type { Facts, Release, Snapshot } from '../snapshot.ts';

export const PAIR_MS: Millis = 2_000;

/**
 * The API server reports times in whole seconds. This is also the poll interval while a controller
 * has not observed a change.
 */
const SECOND_MS: Millis = 1_000;

/** An edit and a template came together if their times differ by less. One of the two is rounded. */
const TOGETHER_MS: Millis = PAIR_MS + SECOND_MS;

/** The longest wait for a controller to observe a change of its workload. */
const CONTROLLER_TIMEOUT_MS: Millis = 30_000;

/** Until when a new template waits for an edit. 0 if it does not wait. */
export function awaitsEditUntil({ owner, template }: Pick<Release, 'owner' | 'template'>): Millis {
  if (template.isBack || owner.ownPace !== undefined) return 0;
  // The creation time is rounded down by half a second, on average.
  return template.since + PAIR_MS + SECOND_MS / 2;
}

/**
 * Until when an edit waits for a template, or null. Otherwise pods of the old template would get
 * it.
 */
export function awaitsTemplateUntil(snapshot: Snapshot): Millis | null {
  const { edited, releases, now, isChanging } = snapshot;
  if (edited === null) return null;
  const cameWithEdit = ({ since }: Template) => edited.first < since + TOGETHER_MS;
  const hasTemplateCome = releases.some(
    ({ stage, template }) => stage !== 'passed' && cameWithEdit(template),
  );
  if (hasTemplateCome) return null;
  // A workload was changed, and its controller has yet to create the template.
  if (isChanging) return now < edited.last + CONTROLLER_TIMEOUT_MS ? now + SECOND_MS : null;
  const until = pairingEndsAt(snapshot, edited);
  return now < until ? until : null;
}

/**
 * The wait counts from the last edit if a wrong start would cost a pod, or if a template is likely.
 * 0 if no template can come.
 */
function pairingEndsAt(snapshot: Snapshot, edited: NonNullable<Situation['edited']>): Millis {
  const { driver, isReplacingNext, workloads } = snapshot;
  const costsPod = driver.replacesPods || isReplacingNext;
  if (costsPod || isTemplateLikely(snapshot)) return edited.last + PAIR_MS;
  // This may be the first release of an app that reloads. A busy writer must not prolong that wait.
  const mayRelease = workloads.some(
    ({ templates, ownPace }) => templates.length > 0 && ownPace === undefined,
  );
  return mayRelease ? edited.first + PAIR_MS : 0;
}

/** Content and templates have changed together before, or a template is changing now. */
function isTemplateLikely({ releases, stable, state: { earlier } }: Snapshot): boolean {
  if (releases.length > 0) return true;

  // The history has the latest target first, and stable came after that one.
  const successors = [stable, ...earlier.map(({ revision }) => revision)];
  return earlier.some(({ templates, revision }, i) => {
    const wasEndedByRelease = templates !== null;
    return wasEndedByRelease && revision !== successors[i];
  });
}

export function isJustEdited({ edited, now }: Facts): boolean {
  return edited !== null && now < edited.last + PAIR_MS;
}

export function cameWithLastEdit({ edited }: Facts, { since }: Template): boolean {
  return edited !== null && Math.abs(since - edited.last) < TOGETHER_MS;
}

/** The times at which a release stops waiting for its other half. */
export function pairingTimes({ releases, edited }: Snapshot): readonly (Millis | null)[] {
  return releases.flatMap((it) => [awaitsEditUntil(it), edited && edited.last + PAIR_MS]);
}
