/**
 * Keeps each policy's baselines for the gate `errors`, for as long as the plan asks for them.
 * That gate compares pods on the new config with pods on the old one. A *baseline* records the
 * errors of the old pods just before a rollout reaches the first and the last of them.
 */

import { errors } from '../../crds/gates/errors.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Baselines, createBaselines } from '../../lib/gates/errors/baselines.ts';
import type { GateContext } from '../../lib/gates/gate.ts';
import type { BaselinePlan } from '../../lib/model/situation.ts';
import type { Clock, Log } from '../../lib/process/process.ts';

/**
 * A log is deleted with its pod, so a wave waits this long for the logs to be read. A slower read
 * continues in the background.
 */
const MAX_WAIT_MS = 1_000;
const TIMEOUT_MS = 15_000;

type Entry = {
  /** The stable revision and the gate's settings. A change of either discards the baselines. */
  readonly key: string;
  readonly baselines: Baselines;
  /** The plan for which the pods were last read. Each baseline is read once. */
  lastRead: Pick<BaselinePlan, 'rollout' | 'isEarly'> | null;
};

export function createBaselineKeeper(
  contextOf: (namespace: string) => GateContext,
  withLimit: (namespace: string, read: () => Promise<void>) => Promise<void>,
  { clock, log }: { readonly clock: Clock; readonly log: Pick<Log, 'warn'> },
) {
  const byUid = new Map<string, Entry>();

  return {
    get: (uid: string): Baselines | undefined => byUid.get(uid)?.baselines,
    forget: (uid: string): void => void byUid.delete(uid),

    /** Each reconcile calls this before it moves pods. It never rejects. */
    keep: async (policy: ReloadPolicy, plan: BaselinePlan | null): Promise<void> => {
      const { uid, namespace, name } = policy.metadata;
      if (plan === null) return void byUid.delete(uid);
      const entry = findOrCreate(policy, plan);
      const { rollout, isEarly } = plan;
      // A rollout may need an early read, and then the final one. Neither is repeated.
      const isRead = entry.lastRead?.rollout === rollout && (isEarly || !entry.lastRead.isEarly);
      if (plan.pods.length === 0 || isRead) return;
      entry.lastRead = { rollout, isEarly };

      const { promise: waitEnded, resolve: endWait } = Promise.withResolvers<void>();
      const cancelTimer = clock.after(MAX_WAIT_MS, endWait);
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const read = async () => {
        signal.throwIfAborted();
        await entry.baselines.take(policy, plan.pods, signal, isEarly);
      };
      void withLimit(namespace, read)
        .catch((err: unknown) =>
          log.warn({ namespace, policy: name, err }, 'the baseline could not be read'),
        )
        .finally(endWait);
      await waitEnded;
      cancelTimer();
    },
  };

  function findOrCreate({ metadata, spec }: ReloadPolicy, { stable }: BaselinePlan): Entry {
    const gate = spec.gates.errors ?? errors.byDefault;
    const key = JSON.stringify([stable, gate.counter, gate.pattern]);
    const found = byUid.get(metadata.uid);
    if (found?.key === key) return found;
    const baselines = createBaselines(gate, contextOf(metadata.namespace), () => clock.now());
    const entry = { key, baselines, lastRead: null };
    byUid.set(metadata.uid, entry);
    return entry;
  }
}
