import { createQueue, type Time } from '../../../lib/kube/queue.ts';
import { deliver, type Delivering, type Refusal, retryMs } from './deliver.ts';

export type Messenger = {
  /** A rollout may have something new to tell. */
  readonly touch: () => void;
  readonly stop: () => Promise<void>;
};

/** What happens together is looked at together. */
const TOGETHER_MS = 500;
/** A look goes over the Reloads of all namespaces. */
const REST_MS = 1_000;
const LONGEST_MS = 3_600_000;

/** Tells receivers of rollouts, beside all reconciles: no rollout waits for it. Each receiver has its own turn, so that one that is away keeps no other waiting. */
export function createMessenger(context: Delivering, time?: Time): Messenger {
  const { log, messages, now } = context;
  const ending = new AbortController();
  const away = new Map<string, { readonly times: number; readonly until: number }>();
  const refusalsBy = new Map<string, Map<string, Refusal>>();
  const queue = createQueue({
    workers: Math.max(1, messages.receivers.length),
    ...(time !== undefined && { time }),
    work: async (name) => {
      const receiver = messages.receivers.find((it) => it.name === name);
      if (receiver === undefined) return;
      const { until = 0, times = 0 } = away.get(name) ?? {};
      if (now() < until) return queue.addAfter(name, until - now());
      const refusals = refusalsBy.get(name) ?? new Map<string, Refusal>();
      refusalsBy.set(name, refusals);
      const trouble = await deliver(receiver, refusals, context, ending.signal);
      if (trouble === null) {
        away.delete(name);
        for (const refusal of refusals.values()) queue.addAfter(name, refusal.until - now());
        return;
      }
      const awayMs = Math.min(LONGEST_MS, Math.max(trouble.retryAfterMs ?? 0, retryMs(times + 1)));
      away.set(name, { times: times + 1, until: now() + awayMs });
      queue.addAfter(name, awayMs);
      log.warn({ receiver: name, message: trouble.because, retryInMs: awayMs }, 'a message did not arrive: trying again');
    },
    restMs: () => REST_MS,
    onError: (receiver, error, awayMs) => {
      if (!ending.signal.aborted)
        log.warn({ receiver, message: String(error), retryInMs: Math.round(awayMs) }, 'what there is to tell could not be read or noted');
    },
  });
  const touch = () => {
    for (const { name } of messages.receivers) queue.addAfter(name, TOGETHER_MS);
  };
  touch();
  return {
    touch,
    stop: () => {
      ending.abort();
      return queue.stop();
    },
  };
}
