/**
 * Compares the start of a pod with the edits of its Live sources. For example, `db` got a new
 * password at 10:00, and the container of web-0 has run since 9:00.
 */

import { isNextStartAsked } from '../../../lib/model/delivery.ts';
import type { Millis } from '../../../lib/model/situation.ts';
import { isSince } from '../pods/index.ts';
import type { StartupValues, StatusInput } from './protection-gaps.ts';
import type { PodVitals } from './reported-health.ts';

/**
 * A source that the pod reads only as it starts, and that has changed since. One for which the user
 * has chosen `NextStart` comes last.
 */
export function findOldVariable(pod: PodVitals, input: StatusInput): string | undefined {
  const edited = (input.startupSources ?? []).filter(
    (it) =>
      pod.startsOn?.includes(it.source) &&
      listValuesAtStart(pod, it).some((value) => value?.digest !== it.values.at(-1)?.digest),
  );
  return (edited.find(({ source }) => !hasChosenNextStart(source, input)) ?? edited[0])?.source;
}

/** A source has no delivery if a written policy leaves it out, which is such a choice, too. */
export function hasChosenNextStart(source: string, { deliveries = [] }: StatusInput): boolean {
  return deliveries.every((it) => it.source !== source || isNextStartAsked(it));
}

/** The first mounted source whose last edit is the newest change, and newer than the pod. */
export function findLiveEdit(pod: PodVitals, input: StatusInput): string | undefined {
  const { startupSources = [], editedAt = 0 } = input;
  return startupSources.find((it) => {
    const last = it.values.at(-1);
    const isMounted = pod.refersTo?.includes(it.source) && !pod.startsOn?.includes(it.source);
    const isNewest = last !== undefined && last.since >= editedAt;
    return isMounted && isNewest && listValuesAtStart(pod, it).some((value) => value !== last);
  })?.source;
}

/** We do not know which container reads the source, so each running one has an entry. */
function listValuesAtStart({ containers, bornAt }: PodVitals, { values }: StartupValues) {
  // Times are whole seconds. In the second of an edit, only a pod that came with it is believed.
  const readValue = (start: Millis) =>
    values.findLast(({ since }) => start > since || isSince(bornAt, since));
  return containers
    .filter(({ endedAt }) => endedAt === null)
    .flatMap(({ starts }) => starts.slice(-1).map(readValue));
}
