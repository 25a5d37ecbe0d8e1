/**
 * The gate `refusal` is for an app that rejects a bad config file and keeps running with the old
 * one. Its probes still pass, but its next start would fail. The gate searches the logs of updated
 * pods for the phrases that the app prints in that case.
 */

import { text } from 'node:stream/consumers';
import type { RefusalSpec } from '../../../crds/gates/refusal.ts';
import { pathOf, PODS } from '../../kube/client.ts';
import { isKube } from '../../kube/errors.ts';
import { Problem } from '../../text/problem.ts';
import {
  type Gate,
  type GateContext,
  type GateRunner,
  notJudged,
  type Outcome,
  reachable,
} from '../gate.ts';

const NAME = 'refusal';

/** All pods get the same files, so a few logs are enough. */
const MAX_PODS = 3;
const MAX_LOG_BYTES = 1024 * 1024;
const TIMEOUT_MS = 5_000;

export const refusal: GateRunner<RefusalSpec> = {
  plan: () => ({ kind: 'answers', name: NAME, failures: 1 }),
  measure: refusalGate,
};

export function refusalGate(
  spec: RefusalSpec,
  { kube, podOf }: Pick<GateContext, 'kube' | 'podOf'>,
  now: () => number = Date.now,
): Gate {
  /** By pod uid: the time at which the next read of its log starts. */
  const readUntil = new Map<string, number>();
  /** A pod whose log was truncated in this bake. The skipped lines may contain a refusal. */
  let truncatedPod: string | null = null;

  return {
    name: NAME,
    spec,
    // Apps and reloaders wait a second or two for further changes before they read the files.
    firstMs: 3_000,
    everyMs: 5_000,
    measure: async ({ policy, measure }, signal): Promise<Outcome> => {
      const { namespace } = policy.metadata;
      const waveOpenedAt =
        Date.parse(policy.status?.waves?.at(-1)?.openTime ?? '') || measure.since;

      for (const { uid, name } of reachable(measure, podOf).slice(0, MAX_PODS)) {
        const startedAt = now();
        const log = await readLog(
          { namespace, name },
          startedAt - (readUntil.get(uid) ?? waveOpenedAt),
          signal,
        );
        if (log instanceof Problem) return notJudged(log.message);

        const phrase = findPhrase(log, spec.phrases);
        if (phrase !== undefined) {
          // The line itself is not quoted, because it may contain a Secret.
          const message = `${name} refused the config: its log says "${phrase}". See kubectl logs -n ${namespace} ${name} -c ${spec.container}`;
          return { kind: 'answers', asked: [uid], wrong: [{ pod: name, message }] };
        }
        if (Buffer.byteLength(log) >= MAX_LOG_BYTES) truncatedPod = name;
        // The position advances after a truncated log too. Otherwise each read would return the same bytes.
        readUntil.set(uid, startedAt);
      }
      if (truncatedPod !== null)
        return notJudged(`the log of ${truncatedPod} grew too fast to be read completely`);
      return { kind: 'answers', asked: measure.canary, wrong: [] };
    },
  };

  async function readLog(
    pod: { readonly namespace: string; readonly name: string },
    lastMs: number,
    signal: AbortSignal,
  ): Promise<string | Problem> {
    // `sinceSeconds` is relative, so clock skew between us and the node does no harm.
    const sinceSeconds = Math.max(1, Math.ceil(lastMs / 1000));
    const query = {
      watch: undefined,
      container: spec.container,
      sinceSeconds,
      limitBytes: MAX_LOG_BYTES,
    };
    try {
      const options = { query, signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]) };
      // `kube.watch` is used for its raw stream. `watch: undefined` keeps this a plain GET.
      return await text(await kube.watch(pathOf(PODS, { ...pod, subresource: 'log' }), options));
    } catch (error) {
      if (isKube(error, 'Forbidden'))
        return new Problem('the operator may not read logs: set the Helm value podLogs');
      return new Problem(`the log of ${pod.name} could not be read`);
    }
  }
}

/** Lines of an access log do not count, because any client can write a phrase into them. */
export function findPhrase(log: string, phrases: readonly string[]): string | undefined {
  const ownLines = log.split('\n').filter((line) => !line.includes('HTTP/'));
  return phrases.find((phrase) => ownLines.some((line) => line.includes(phrase)));
}
