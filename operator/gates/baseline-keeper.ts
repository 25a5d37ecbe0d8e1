/** Keeps the baselines of the gate `errors` for each policy, for as long as its plan asks for them. */

import { errors } from '../../crds/gates/errors.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Baselines, createBaselines } from '../../lib/gates/errors/baselines.ts';
import type { GateContext } from '../../lib/gates/gate.ts';
import type { BaselinePlan } from '../../lib/model/situation.ts';
import type { Clock, Log } from '../../lib/process/process.ts';

/** A log is deleted with its pod, so the wave waits this long for the read. A slower read continues. */
const MAX_WAIT_MS = 1_000;
const TIMEOUT_MS = 15_000;

type Kept = { readonly key: string; readonly baselines: Baselines; takenIn: number | null };

export function createBaselineKeeper(
  contextOf: (namespace: string) => GateContext,
  withLimit: (namespace: string, read: () => Promise<void>) => Promise<void>,
  { clock, log }: { readonly clock: Clock; readonly log: Pick<Log, 'warn'> },
) {
  const byUid = new Map<string, Kept>();

  return {
    get: (uid: string): Baselines | undefined => byUid.get(uid)?.baselines,
    forget: (uid: string): void => void byUid.delete(uid),

    /** Each reconcile calls this before it moves pods. It never rejects. */
    keep: async (policy: ReloadPolicy, plan: BaselinePlan | null): Promise<void> => {
      const { uid, namespace, name } = policy.metadata;
      if (plan === null) return void byUid.delete(uid);
      const kept = findOrCreate(policy, plan);
      if (plan.pods.length === 0 || kept.takenIn === plan.rollout) return;
      kept.takenIn = plan.rollout;

      const { promise, resolve } = Promise.withResolvers<void>();
      const cancel = clock.after(MAX_WAIT_MS, resolve);
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const read = async () => {
        signal.throwIfAborted();
        await kept.baselines.take(policy, plan.pods, signal);
      };
      void withLimit(namespace, read)
        .catch((err: unknown) =>
          log.warn({ namespace, policy: name, err }, 'the baseline could not be read'),
        )
        .finally(resolve);
      await promise;
      cancel();
    },
  };

  function findOrCreate({ metadata, spec }: ReloadPolicy, { stable }: BaselinePlan): Kept {
    const gate = spec.gates.errors ?? errors.byDefault;
    const key = JSON.stringify([stable, gate.counter, gate.pattern]);
    const found = byUid.get(metadata.uid);
    if (found?.key === key) return found;
    const baselines = createBaselines(gate, contextOf(metadata.namespace), () => clock.now());
    const kept = { key, baselines, takenIn: null };
    byUid.set(metadata.uid, kept);
    return kept;
  }
}
