/**
 * The gate `refusal` is for an app that rejects a bad config file and keeps running with the old
 * one. Its probes still pass, but its next start would fail. The gate searches the logs of updated
 * pods for the phrases that the app prints in that case.
 */

import { text } from 'node:stream/consumers';
import type { RefusalSpec } from '../../../crds/gates/refusal.ts';
import { isKube } from '../../kube/errors.ts';
import { Problem } from '../../text/problem.ts';
import { openLog, readStamp } from '../../workloads/pod-log.ts';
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
  plan: () => ({ kind: 'answers', name: NAME, failures: 1, isRejection: true }),
  measure: refusalGate,
};

export function refusalGate(
  spec: RefusalSpec,
  { kube, podOf }: Pick<GateContext, 'kube' | 'podOf'>,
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
      const rolloutBeganAt = Date.parse(policy.status?.startTime ?? '') || 0;

      for (const { uid, name } of reachable(measure.canary, podOf).slice(0, MAX_PODS)) {
        const startedAt = Date.now();
        const unreadMs = startedAt - (readUntil.get(uid) ?? waveOpenedAt);
        const log = await readLog({ namespace, name }, unreadMs, signal);
        if (log instanceof Problem) return notJudged(log.message);

        const phrase = findPhrase(log, spec, Date.now() - rolloutBeganAt);
        if (phrase !== undefined) {
          // The line itself is not quoted, because it may contain a Secret.
          const message = `${name} refused the config: its log says "${phrase}". See kubectl logs -n ${namespace} ${name} -c ${spec.container}`;
          return { kind: 'answers', asked: [uid], wrong: [{ pod: name, message }] };
        }
        if (Buffer.byteLength(log) >= MAX_LOG_BYTES) truncatedPod = name;
        // The position advances after a truncated log too. Otherwise each read would return the
        // same bytes.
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
    const { container } = spec;
    const query = { container, sinceSeconds, timestamps: true, limitBytes: MAX_LOG_BYTES };
    const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
    try {
      return await text(await openLog(kube, pod, query, limited));
    } catch (error) {
      if (isKube(error, 'Forbidden'))
        return new Problem('the operator may not read logs: set the Helm value podLogs');
      return new Problem(`the log of ${pod.name} could not be read`);
    }
  }
}

/**
 * The first phrase with which the app refused the new files. Each line of `log` starts with the
 * node's time.
 */
export function findPhrase(
  log: string,
  { phrases, ignore = [] }: Omit<RefusalSpec, 'container'>,
  rolloutAgeMs: number,
): string | undefined {
  // Lines of an access log do not count, because any client can write a phrase into them.
  const ignored = ['HTTP/', ...ignore];
  const counts = (line: string) =>
    !ignored.some((it) => line.includes(it)) && !isAboutOldFiles(line, rolloutAgeMs);
  const lines = log.split('\n');
  return phrases.find((phrase) => lines.some((line) => line.includes(phrase) && counts(line)));
}

/**
 * The kubelet and the sidecar name a copy of the files after its time in UTC:
 * `..2026_11_24_22_48_33.x7Kq2a`.
 */
const COPY_FOLDER = /\.\.(\d{4})_(\d\d)_(\d\d)_(\d\d)_(\d\d)_(\d\d)\./g;
/**
 * The name is rounded down to a second, and a previous leader's clock may have timed the rollout's
 * start.
 */
const AGE_MARGIN_MS = 2_000;

/**
 * Whether the line only names copies from before the rollout. A watcher can read the old copy once
 * more during an update. If that copy has a typo, the error must not roll back the edit that fixes
 * it. Only durations are compared, so the node's clock may differ from ours.
 */
export function isAboutOldFiles(line: string, rolloutAgeMs: number): boolean {
  const loggedAt = readStamp(line);
  const ages = [...line.matchAll(COPY_FOLDER)].map(
    ([name]) => loggedAt - Date.parse(name.replace(COPY_FOLDER, '$1-$2-$3T$4:$5:$6Z')),
  );
  return ages.length > 0 && ages.every((age) => age > rolloutAgeMs + AGE_MARGIN_MS);
}
