import { setImmediate } from 'node:timers/promises';
import type { Clock } from '../../lib/process/process.ts';
import { slots, slotsByKey } from '../../lib/limits/limiters.ts';
import type { Ask } from '../../lib/http/ask.ts';
import type { Edge } from '../../lib/gates/gate.ts';

/** Requests of gates at once. Pods that never answer can hold all those of their namespace. */
export const REQUESTS = { ofAll: 128, ofNamespace: 32 };
/** Names that one namespace looks up at once. Each lookup takes a thread, for seconds if its name server is silent. The chart gives all lookups 16 threads. */
const LOOKUPS = 2;
/** Of one namespace at once. Each may keep 4 MB. */
const LARGE_MEASUREMENTS = 16;
/** After slow work, such as an expression or a large answer, its namespace rests nine times as long. So it takes a tenth of the leader's time. */
const REST_TIMES = 9;
const SLOW_MS = 5;
/** The clock may have jumped. */
const LONGEST_REST_MS = 10_000;

/** Gives the gates of each namespace a share of the operator's requests, and of its time for expressions and answers. */
export function createShares(
  ask: Ask,
  clock: Pick<Clock, 'now' | 'after'>,
): (namespace: string) => Pick<Edge, 'ask' | 'inTurn' | 'fewAtOnce'> {
  const [requests, turns, alone] = [slotsByKey(REQUESTS.ofNamespace), slotsByKey(1), slots(1)];
  const [lookups, measurements] = [slotsByKey(LOOKUPS), slotsByKey(LARGE_MEASUREMENTS)];
  return (namespace) => ({
    ask: (question, signal) => requests(namespace, () => ask({ ...question, inLookupSlot: (work) => lookups(namespace, work) }, signal)),
    fewAtOnce: (work) => measurements(namespace, work),
    inTurn: (work) =>
      turns(namespace, async () => {
        const { result, tookMs } = await alone(async () => {
          // The operator does its other work between two expressions.
          await setImmediate();
          const startedAt = clock.now();
          return { result: await work(), tookMs: clock.now() - startedAt };
        });
        if (tookMs > SLOW_MS) await new Promise<void>((resolve) => clock.after(Math.min(tookMs * REST_TIMES, LONGEST_REST_MS), resolve));
        return result;
      }),
  });
}

/** Of one object, by `weighJson`. The largest ConfigMap with few keys fits. */
const MAX_WEIGHT = 2 << 20;

/**
 * Gives the gates of each namespace one connection to the API server at a time. Gates read logins and CAs in each round, and the namespace's own people say how large
 * these are. A heavier object is not parsed: KubeError 'TooHeavy'.
 */
export function createReads(kube: Edge['kube']): (namespace: string) => Edge['kube'] {
  const reads = slotsByKey(1);
  return (namespace) => ({
    ...kube,
    get: (path, options) => reads(namespace, () => kube.get(path, { maxWeight: MAX_WEIGHT, ...options })),
    list: (path, options) => reads(namespace, () => kube.list(path, options)),
  });
}
