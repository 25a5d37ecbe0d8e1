import type { Ack, Hello } from '../../lib/protocol/protocol.ts';
import { assignPod, type TargetPod } from './assign-pod.ts';
import type { Pod } from './authenticate.ts';
import type { Clock, Log } from '../../lib/process/process.ts';
import { answered, greeted, isNews, isSameTry, left } from './report.ts';
import type { SeenEpochs } from './seen-epochs.ts';

export type Hearing = {
  readonly clock: Pick<Clock, 'now'>;
  readonly log: Log;
  readonly epochs: SeenEpochs;
  /** The part of a pod's reason for a refusal that may be repeated. */
  readonly wordsOf: (uid: string, because: string) => string;
  readonly onChange: (uid: string) => void;
  /** `askedAt`: when this leader sent the assignment that the ack answers. */
  readonly onAck?: ((pod: Pod, ack: Ack, askedAt: number | undefined) => void) | undefined;
};

/** The pod has dialled. `trust`: sends the CA, where the pod trusts another one. */
export function hearHello(pod: Pod, targetPod: TargetPod, said: Hello, trust: (digest: Hello['trusts']) => void, hearing: Hearing): void {
  const { clock, log, epochs, onChange } = hearing;
  const hello = { ...said, refused: said.refused && repeatable(pod, said.refused, hearing) };
  const before = targetPod.report;
  targetPod.report = greeted(before, hello, clock.now());
  targetPod.seen = hello.epoch;
  const isChanged = isNews(before, targetPod.report);
  if (isChanged)
    log.info(
      { namespace: pod.namespace, pod: pod.name, revision: hello.running?.revision ?? null, sidecar: hello.sidecar },
      'pod connected',
    );
  const isOutranked = epochs.hear(pod, hello.epoch, 'hello');
  trust(hello.trusts);
  if (assignPod(targetPod, epochs, clock.now()) || isChanged || isOutranked) onChange(pod.uid);
}

/** The pod answers its assignment. */
export function hearAck(pod: Pod, targetPod: TargetPod, said: Ack, hearing: Hearing): void {
  const { clock, log, epochs, onChange, onAck } = hearing;
  const ack = said.outcome.kind === 'refused' ? { ...said, outcome: repeatable(pod, said.outcome, hearing) } : said;
  const before = targetPod.report;
  if (!before) return;
  const seen = ack.outcome.kind === 'refused' ? ack.outcome.seen : undefined;
  // The pod has tried nothing, so this does not refuse the revision. The pod is asked again when the Lease is raised.
  if (seen) {
    targetPod.seen = seen;
    epochs.hear(pod, seen, 'ack');
    return onChange(pod.uid);
  }
  targetPod.report = answered(before, ack, clock.now());
  const wasAwaited = targetPod.unanswered !== null && isSameTry(targetPod.unanswered, ack);
  const isChanged = targetPod.report !== before;
  if (wasAwaited) targetPod.unanswered = null;
  if (wasAwaited || isChanged) {
    logAck(log, pod, ack);
    onAck?.(pod, ack, before.asked !== null && isSameTry(before.asked, ack) ? before.asked.at : undefined);
  }
  if (isChanged) onChange(pod.uid);
}

/** The pod's stream has ended, and we did not end it. */
export function hearEnd(pod: Pod, targetPod: TargetPod, { clock, log, onChange }: Hearing): void {
  targetPod.session = null;
  if (!targetPod.report) return;
  targetPod.report = left(targetPod.report, clock.now());
  log.info({ namespace: pod.namespace, pod: pod.name }, 'pod away');
  onChange(pod.uid);
}

/** Before a refusal is kept, logged, or told to anybody. */
function repeatable<T extends { readonly because: string }>({ uid }: Pod, refusal: T, { wordsOf }: Hearing): T {
  return { ...refusal, because: wordsOf(uid, refusal.because) };
}

/** `firedAt` is the pod's clock, for reports only. */
function logAck(log: Log, { namespace, name }: Pod, { revision, attempt, outcome, firedAt, tookMs }: Ack): void {
  const fields = { namespace, pod: name, revision, attempt, firedAt, tookMs };
  switch (outcome.kind) {
    case 'applied':
      return log.info({ ...fields, proof: outcome.proof }, 'pod applied');
    case 'refused':
      return log.warn({ ...fields, message: outcome.because }, 'pod refused');
  }
}
