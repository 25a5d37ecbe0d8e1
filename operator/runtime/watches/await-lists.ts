/** Says how long reconciles wait for the caches that are listed again after an outage. */

import type { Millis } from '../../../lib/model/situation.ts';

/** No policy can be judged without these. */
const ESSENTIAL: readonly string[] = ['pods', 'reloadpolicies', 'configmaps'];
/** One Secret that cannot be decrypted fails each list. That must not stop all rollbacks. */
const MAX_WAIT_MS: Millis = 60_000;

/** Ask only while the pods are current, because the wait begins with the first question. */
export function createListWait(
  now: () => Millis,
): (namespace: string, stale: readonly string[]) => boolean {
  const waitsSince = new Map<string, Millis>();
  return (namespace, stale) => {
    const isEssential = stale.some((it) => ESSENTIAL.includes(it));
    if (stale.length === 0 || isEssential) {
      waitsSince.delete(namespace);
      return isEssential;
    }
    const since = waitsSince.get(namespace) ?? now();
    waitsSince.set(namespace, since);
    return now() < since + MAX_WAIT_MS;
  };
}
