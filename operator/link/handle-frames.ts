import type { Ack, Hello } from '../../lib/protocol/protocol.ts';
import { assignMember, type Member } from './assign-pod.ts';
import type { Pod } from './authenticate.ts';
import type { Clock, Log } from '../../lib/process/process.ts';
import { answered, greeted, isNews, isSameTry, left } from './report.ts';
import type { SeenEpochs } from './seen-epochs.ts';

export type Hearing = {
  readonly clock: Pick<Clock, 'now'>;
  readonly log: Log;
  readonly epochs: SeenEpochs;
  /** The part of a member's reason for a refusal that may be repeated. */
  readonly wordsOf: (uid: string, because: string) => string;
  readonly onChange: (uid: string) => void;
  /** `askedAt`: when this leader sent the assignment that the ack answers. */
  readonly onAck?: ((pod: Pod, ack: Ack, askedAt: number | undefined) => void) | undefined;
};

/** The member has dialled. `trust`: sends the CA, where the member trusts another one. */
export function hearHello(pod: Pod, member: Member, said: Hello, trust: (digest: Hello['trusts']) => void, hearing: Hearing): void {
  const { clock, log, epochs, onChange } = hearing;
  const hello = { ...said, refused: said.refused && repeatable(pod, said.refused, hearing) };
  const before = member.report;
  member.report = greeted(before, hello, clock.now());
  member.seen = hello.epoch;
  const isChanged = isNews(before, member.report);
  if (isChanged)
    log.info(
      { namespace: pod.namespace, member: pod.name, revision: hello.running?.revision ?? null, sidecar: hello.sidecar },
      'member connected',
    );
  const isOutranked = epochs.hear(pod, hello.epoch, 'hello');
  trust(hello.trusts);
  if (assignMember(member, epochs, clock.now()) || isChanged || isOutranked) onChange(pod.uid);
}

/** The member answers its assignment. */
export function hearAck(pod: Pod, member: Member, said: Ack, hearing: Hearing): void {
  const { clock, log, epochs, onChange, onAck } = hearing;
  const ack = said.outcome.kind === 'refused' ? { ...said, outcome: repeatable(pod, said.outcome, hearing) } : said;
  const before = member.report;
  if (!before) return;
  const seen = ack.outcome.kind === 'refused' ? ack.outcome.seen : undefined;
  // The member has tried nothing, so this does not refuse the revision. The member is asked again when the Lease is raised.
  if (seen) {
    member.seen = seen;
    epochs.hear(pod, seen, 'ack');
    return onChange(pod.uid);
  }
  member.report = answered(before, ack, clock.now());
  const wasAwaited = member.unanswered !== null && isSameTry(member.unanswered, ack);
  const isChanged = member.report !== before;
  if (wasAwaited) member.unanswered = null;
  if (wasAwaited || isChanged) {
    logAck(log, pod, ack);
    onAck?.(pod, ack, before.asked !== null && isSameTry(before.asked, ack) ? before.asked.at : undefined);
  }
  if (isChanged) onChange(pod.uid);
}

/** The member's stream has ended, and we did not end it. */
export function hearEnd(pod: Pod, member: Member, { clock, log, onChange }: Hearing): void {
  member.session = null;
  if (!member.report) return;
  member.report = left(member.report, clock.now());
  log.info({ namespace: pod.namespace, member: pod.name }, 'member away');
  onChange(pod.uid);
}

/** Before a refusal is kept, logged, or told to anybody. */
function repeatable<T extends { readonly because: string }>({ uid }: Pod, refusal: T, { wordsOf }: Hearing): T {
  return { ...refusal, because: wordsOf(uid, refusal.because) };
}

/** `firedAt` is the member's clock, for reports only. */
function logAck(log: Log, { namespace, name }: Pod, { revision, attempt, outcome, firedAt, tookMs }: Ack): void {
  const fields = { namespace, member: name, revision, attempt, firedAt, tookMs };
  switch (outcome.kind) {
    case 'applied':
      return log.info({ ...fields, proof: outcome.proof }, 'member applied');
    case 'refused':
      return log.warn({ ...fields, because: outcome.because }, 'member refused');
  }
}
