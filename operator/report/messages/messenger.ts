/**
 * Tells receivers, such as a Slack channel, about rollouts. Each rollout has a Reload object. Its
 * status has a "mark" for each receiver: the last message that the receiver accepted. All later
 * messages are due.
 */

import type { Reload } from '../../../crds/reload.ts';
import { signWebhook } from '../../../lib/http/auth-headers.ts';
import type { HttpClient, HttpRequest } from '../../../lib/http/http-client.ts';
import { findByName, type Kube, reloadsAt } from '../../../lib/kube/client.ts';
import { backoffMs, nullIf } from '../../../lib/kube/errors.ts';
import { createQueue, type Time } from '../../../lib/kube/queue.ts';
import { inBatches } from '../../../lib/limits/limiters.ts';
import { byAge } from '../../../lib/policy/policy-reloads.ts';
import { policiesIn, policyIn } from '../../../lib/policy/read-policy.ts';
import { firstLine } from '../../../lib/text/one-line.ts';
import { Problem } from '../../../lib/text/problem.ts';
import type { ReportContext } from '../report-context.ts';
import { describeHeldEdit, findHeldEdit } from './held-edits.ts';
import {
  type Address,
  dueMessages,
  FORMATS,
  follows,
  type Message,
  type Messages,
  type Receiver,
} from './message.ts';

/** Changes within this time share one delivery. */
const DEBOUNCE_MS = 500;
/**
 * The pause between two deliveries to a receiver. Each delivery scans the Reloads of all
 * namespaces.
 */
const PAUSE_MS = 1_000;
const MAX_RETRY_MS = 3_600_000;
const REFUSED = 'a message did not arrive: the receiver refused it';

/**
 * Sends rollout messages in the background, so no rollout waits for a receiver.
 * Each receiver has its own worker, so it cannot delay the others.
 */
export function createMessenger(context: MessengerContext, time?: Time) {
  const { log, messages, now } = context;
  const abortController = new AbortController();
  /** By receiver: its failures in a row, and the time of the next try. */
  const outages = new Map<string, { readonly times: number; readonly until: number }>();
  const refusalsByReceiver = new Map<string, Map<string, Refusal>>();
  const heldByReceiver = new Map<string, ReadonlySet<string>>();
  const queue = createQueue({
    workers: Math.max(1, messages.receivers.length),
    time,
    work: async (name) => {
      const receiver = messages.receivers.find((it) => it.name === name);
      if (receiver === undefined) return;
      const { until = 0, times = 0 } = outages.get(name) ?? {};
      if (now() < until) return queue.addAfter(name, until - now());
      const refusals = refusalsByReceiver.get(name) ?? new Map<string, Refusal>();
      refusalsByReceiver.set(name, refusals);
      const { signal } = abortController;
      const outage =
        (await deliver(receiver, refusals, context, signal)) ??
        (await deliverHeld(receiver, heldByReceiver, context, signal));
      if (outage === null) {
        outages.delete(name);
        for (const refusal of refusals.values()) queue.addAfter(name, refusal.until - now());
        return;
      }
      const retryDelayMs = Math.min(
        MAX_RETRY_MS,
        Math.max(outage.retryAfterMs ?? 0, retryMs(times + 1)),
      );
      outages.set(name, { times: times + 1, until: now() + retryDelayMs });
      queue.addAfter(name, retryDelayMs);
      log.warn(
        { receiver: name, message: outage.reason, retryInMs: retryDelayMs },
        'a message did not arrive: trying again',
      );
    },
    restMs: () => PAUSE_MS,
    onError: (receiver, error, retryDelayMs) => {
      const fields = { receiver, message: String(error), retryInMs: Math.round(retryDelayMs) };
      if (!abortController.signal.aborted)
        log.warn(fields, 'the Reloads with due messages could not be read or updated');
    },
  });
  /** Schedules a delivery. Call this when a rollout may have a new message. */
  const schedule = () => {
    for (const { name } of messages.receivers) queue.addAfter(name, DEBOUNCE_MS);
  };
  schedule();
  return {
    schedule,
    stop: () => {
      abortController.abort();
      return queue.stop();
    },
  };
}

export type MessengerContext = Pick<ReportContext, 'reloads' | 'policies' | 'now' | 'log'> & {
  readonly kube: Pick<Kube, 'get' | 'list' | 'patch'>;
  readonly lead: Pick<ReportContext['lead'], 'isLeading'>;
  readonly messages: Messages;
  readonly ask: HttpClient;
  readonly addressOf: (receiver: Receiver) => Promise<Address | Problem>;
  readonly onAnswer: (receiver: string, result: Delivery['kind']) => void;
};

/**
 * The result of sending one message. `refused` applies to this message only. `away` means that the
 * receiver takes no messages now.
 */
type Delivery =
  | { readonly kind: 'accepted' }
  | { readonly kind: 'refused'; readonly reason: string }
  | { readonly kind: 'away'; readonly reason: string; readonly retryAfterMs: number | null };
type Away = Extract<Delivery, { readonly kind: 'away' }>;

/**
 * The receiver refused all due messages of a rollout, `times` in a row.
 * The next try is at `until`, or when a message after `lastId` is due.
 */
export type Refusal = { readonly lastId: string; readonly times: number; readonly until: number };

const TIMEOUT_MS = 10_000;
const MAX_ANSWER_BYTES = 64 * 1024;
const BACKOFF = { baseMs: 2_000, maxMs: 300_000 };

/** The backoff in ms after that many failures in a row. */
function retryMs(times: number): number {
  return backoffMs(times, { ...BACKOFF, random: Math.random });
}

/**
 * Sends a receiver all messages that it has not accepted yet, the oldest rollout first. Returns
 * null unless the receiver is away. The mark on the Reload is written after the message is
 * accepted. A crash between the two repeats the message, with the same id. It updates `refusals`,
 * which is keyed by the Reload's uid.
 */
async function deliver(
  receiver: Receiver,
  refusals: Map<string, Refusal>,
  context: MessengerContext,
  signal: AbortSignal,
): Promise<Away | null> {
  const { kube, lead, messages, onAnswer, now, log } = context;
  const due: Reload[] = [];
  const stillRefused = new Set<string>();
  for await (const reload of inBatches(context.reloads.list())) {
    // A rollout is tried now unless the receiver refused its newest message, and the backoff still
    // runs.
    const last = messagesOf(reload).at(-1);
    if (last === undefined) continue;
    const refusal = refusals.get(reload.metadata.uid);
    const isLastRefused = refusal !== undefined && refusal.lastId === last.message.id;
    if (isLastRefused) stillRefused.add(reload.metadata.uid);
    if (!isLastRefused || refusal.until <= now()) due.push(reload);
  }
  for (const uid of refusals.keys()) if (!stillRefused.has(uid)) refusals.delete(uid);
  for (const { metadata } of due.toSorted(byAge)) {
    const outage = await deliverRollout(metadata);
    if (outage !== null || signal.aborted || !lead.isLeading()) return outage;
  }
  return null;

  /**
   * The message after a refused one is sent, too. If that is accepted, its mark covers the refused
   * one: nobody needs "began" after "succeeded".
   */
  async function deliverRollout({
    namespace,
    name,
    uid,
  }: Reload['metadata']): Promise<Away | null> {
    const times = (refusals.get(uid)?.times ?? 0) + 1;
    const refused = new Set<string>();
    for (;;) {
      // The Reload is read again, because the watch may be late and its copy lacks some fields of a
      // message.
      const reload = await findByName<Reload>(kube, reloadsAt(namespace), name);
      const next = reload && messagesOf(reload).find(({ message }) => !refused.has(message.id));
      if (next === undefined || signal.aborted || !lead.isLeading()) return null;
      const { id } = next.message;
      const delivery = await send(receiver, next.message, context, signal);
      onAnswer(receiver.name, delivery.kind);
      if (delivery.kind === 'away') return delivery;
      if (delivery.kind === 'refused') {
        refused.add(id);
        refusals.set(uid, { lastId: id, times, until: now() + retryMs(times) });
        log.warn({ receiver: receiver.name, id, message: delivery.reason }, REFUSED);
        continue;
      }
      refusals.delete(uid);
      const mark = { status: { messages: { [receiver.name]: next.mark } } };
      // A deleted Reload needs no mark.
      await kube
        .patch(reloadsAt(namespace, name, 'status'), mark, 'merge')
        .catch(nullIf('NotFound'));
    }
  }

  function messagesOf(reload: Reload) {
    if (!follows(receiver, reload.metadata.namespace)) return [];
    const policy = policyIn(
      context.policies.get(`${reload.metadata.namespace}/${reload.spec.policy}`),
    );
    return dueMessages(reload, policy, receiver, messages.cluster);
  }
}

/** A new leader does not know which held edits were reported. It repeats only the newest. */
const HELD_REPEAT_MS = 60_000;

/** Reports each held edit once. `settled` has the ids that are done, by receiver. */
async function deliverHeld(
  receiver: Receiver,
  settled: Map<string, ReadonlySet<string>>,
  context: MessengerContext,
  signal: AbortSignal,
): Promise<Away | null> {
  const { kube, lead, messages, onAnswer, now, log } = context;
  if (receiver.only?.includes('Held') === false) return null;
  const held = policiesIn(context.policies.list()).flatMap((policy) => {
    const edit = follows(receiver, policy.metadata.namespace) ? findHeldEdit(policy) : null;
    return edit === null ? [] : { ...edit, policy };
  });
  const known = settled.get(receiver.name);
  const isDone = ({ id, since }: (typeof held)[number]) =>
    known?.has(id) ?? Date.parse(since) < now() - HELD_REPEAT_MS;
  const done = new Set(held.filter(isDone).map(({ id }) => id));
  settled.set(receiver.name, done);
  for (const { id, policy } of held.filter((it) => !done.has(it.id))) {
    const message = await describeHeldEdit(kube, policy, messages.cluster);
    if (message === null || signal.aborted || !lead.isLeading()) return null;
    const delivery = await send(receiver, message, context, signal);
    onAnswer(receiver.name, delivery.kind);
    if (delivery.kind === 'away') return delivery;
    if (delivery.kind === 'refused')
      log.warn({ receiver: receiver.name, id, message: delivery.reason }, REFUSED);
    done.add(id);
  }
  return null;
}

async function send(
  receiver: Receiver,
  message: Message,
  { ask, addressOf, now }: MessengerContext,
  signal: AbortSignal,
): Promise<Delivery> {
  const { kind, template, relay } = receiver;
  const address = await addressOf(receiver);
  if (address instanceof Problem)
    return { kind: 'away', reason: address.message, retryAfterMs: null };
  const { url, key, ca } = address;
  const { type, body } = FORMATS[kind](message, template);
  let retryAfterMs: number | null = null;
  const request: HttpRequest = {
    origin: url.origin,
    path: `${url.pathname}${url.search}`,
    method: 'POST',
    headers: {
      'content-type': type,
      'webhook-id': message.id,
      ...(key !== null && signWebhook(key, message.id, body, now())),
    },
    body,
    tls: ca === null ? {} : { ca },
    timeoutMs: TIMEOUT_MS,
    maxBytes: MAX_ANSWER_BYTES,
    onHeaders: (headers) => {
      const seconds = Number(headers['retry-after']);
      if (seconds > 0) retryAfterMs = seconds * 1000;
    },
  };
  const answer = await ask(request, signal);
  if (answer.kind !== 'answer') return { kind: 'away', reason: answer.message, retryAfterMs };
  const { status } = answer;
  if (status >= 200 && status < 300) return { kind: 'accepted' };
  // Only our own relay is quoted: another server may repeat its secret address.
  const reason = `answered ${status}${relay === undefined ? '' : `: ${firstLine(answer.body, 200)}`}`;
  // 408, 425 and 429 ask for a retry.
  const isRefused = status >= 300 && status < 500 && ![408, 425, 429].includes(status);
  return isRefused ? { kind: 'refused', reason } : { kind: 'away', reason, retryAfterMs };
}
