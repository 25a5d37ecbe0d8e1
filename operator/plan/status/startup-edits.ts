/**
 * Finds the pods that lack an edit of a Live source, because they read it only as they start. For
 * example, `db` got a new password at 10:00, and the container of web-0 has run since 9:00.
 */

import { sayNames } from '../../../lib/model/first-names.ts';
import type { Finding } from '../../../lib/model/public-status.ts';
import type { Millis } from '../../../lib/model/situation.ts';
import { isSince } from '../pods/index.ts';
import type { StartupValues, StatusInput } from './protection-gaps.ts';
import type { PodVitals } from './reported-health.ts';

function findPodsWithOldValue(
  { source, values }: StartupValues,
  pods: readonly PodVitals[],
): readonly PodVitals[] {
  const present = values.at(-1)?.digest;
  // Times are whole seconds. In the second of an edit, only a pod that came with it is believed.
  const readValue = (start: Millis, bornAt: Millis) =>
    values.findLast(({ since }) => start > since || isSince(bornAt, since))?.digest;
  // We do not know which container reads the source, so each must have the present value.
  return pods.filter(
    ({ startsOn, containers, bornAt }) =>
      startsOn?.includes(source) &&
      containers.some(
        ({ starts, endedAt }) =>
          endedAt === null && starts.slice(-1).some((it) => readValue(it, bornAt) !== present),
      ),
  );
}

/** Names the first source whose edit some pods lack. */
export function sayStartupEdit({ startupSources = [], vitals }: StatusInput): Finding | null {
  for (const it of startupSources) {
    const names = findPodsWithOldValue(it, vitals).map(({ name }) => name);
    if (names.length === 0) continue;
    const text = `${names.length} of ${vitals.length} pods have not loaded the last edit of ${it.source.replace('/', ' ')}, because they read it only at startup (${sayNames(names.toSorted())}): restart them when that is safe`;
    return { reason: 'StartedBeforeEdit', text };
  }
  return null;
}
