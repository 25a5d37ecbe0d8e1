/**
 * Builds the messages about a rollout from its Reload object, and formats them for receivers such
 * as Slack.
 */

import { z } from 'zod';
import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { Outcome } from '../../../crds/rollout.ts';
import { readReceiverKeys } from '../../../lib/http/auth-headers.ts';
import {
  type Explanation,
  explain,
  explainPast,
  sayExplanation,
} from '../../../lib/policy/explain.ts';
import { describeOrigin, nameRollout } from '../../../lib/policy/prose.ts';
import { shortenDigests } from '../../../lib/text/cut.ts';
import { parseJsonFlag } from '../../../lib/text/json.ts';
import { oneLine } from '../../../lib/text/one-line.ts';
import { Problem } from '../../../lib/text/problem.ts';

/** The subject of a message. The last message of a rollout has its outcome as the kind. */
export type MessageKind = (typeof MESSAGE_KINDS)[number];
const MESSAGE_KINDS = ['Held', 'Started', 'AwaitingApproval', ...Outcome.options] as const;

/**
 * A message to a receiver. It is derived only from stored objects, so a repeated message has the
 * same content and id.
 */
export type Message = Readonly<z.output<typeof Message>>;
const Message = z.object({
  /** Receivers use the id to drop duplicates. */
  id: z.string(),
  kind: z.enum(MESSAGE_KINDS),
  /** In ISO 8601. Absent where it is not recorded. */
  time: z.string().optional(),
  cluster: z.string().optional(),
  namespace: z.string(),
  policy: z.string(),
  /** A held edit has no rollout, and names the last one. */
  rollout: z.number(),
  revision: z.string(),
  /** The stable revision before the rollout. */
  from: z.string().optional(),
  /** The name of the edit, from `spec.change`. It is the same in all clusters. */
  change: z.string().optional(),
  changedBy: z.string().optional(),
  /** Why the rollout began, or why it ended with this outcome. */
  reason: z.string(),
  /** For AwaitingApproval: the wave, and the command that approves it. */
  wave: z.number().optional(),
  command: z.string().optional(),
  /** The whole message, for people: what happened, why, and what to do. */
  text: z.string(),
});

/**
 * The last message of a rollout that a receiver accepted: `Due` (none yet), `Started`, `Wave2`
 * (awaits approval) or `Ended`. It is stored on the Reload.
 */
type Mark = string;
export const DUE: Mark = 'Due';

type DueMessage = { readonly message: Message; readonly mark: Mark };
type ReceiverFilter = { readonly name: string; readonly only?: readonly MessageKind[] | undefined };

/**
 * The messages of a rollout that the receiver has not accepted yet, in order.
 * A rollout that ended before the receiver was configured has no mark, and no messages. A wave that
 * was approved meanwhile has no message.
 */
export function dueMessages(
  reload: Reload,
  policy: ReloadPolicy | undefined,
  { name, only }: ReceiverFilter,
  cluster = '',
): DueMessage[] {
  const { rollout } = reload.spec;
  const { outcome, messages } = reload.status ?? {};
  const mark = messages?.[name];
  if (outcome !== undefined && mark === undefined) return [];
  const wave = outcome === undefined ? waveToApprove(policy, rollout) : null;
  const steps: readonly { readonly kind: MessageKind; readonly mark: Mark }[] = [
    { kind: 'Started', mark: 'Started' },
    ...(wave === null ? [] : [{ kind: 'AwaitingApproval', mark: `Wave${wave}` } as const]),
    ...(outcome === undefined ? [] : [{ kind: outcome, mark: 'Ended' }]),
  ];
  const due = steps.filter(
    (step) => rankOf(step.mark) > rankOf(mark ?? DUE) && (only?.includes(step.kind) ?? true),
  );
  return due.map((step) => ({
    message: messageOf(reload, policy, step.kind, cluster),
    mark: step.mark,
  }));
}

/** The order of marks: Due is 0, Started is 1, WaveN is 1 + N, and Ended is last. */
function rankOf(mark: Mark): number {
  if (mark === 'Started') return 1;
  if (mark === 'Ended') return Number.POSITIVE_INFINITY;
  return 1 + Number(/^Wave([0-9]+)$/.exec(mark)?.[1] ?? -1);
}

function waveToApprove(policy: ReloadPolicy | undefined, rollout: number): number | null {
  if (policy?.status?.rollout !== rollout) return null;
  return policy.status.reasons?.find(({ reason }) => reason === 'AwaitingApproval')?.wave ?? null;
}

function messageOf(
  reload: Reload,
  livePolicy: ReloadPolicy | undefined,
  kind: MessageKind,
  cluster: string,
): Message {
  const { metadata, spec, status = {} } = reload;
  const { namespace, uid, creationTimestamp } = metadata;
  const { policy, rollout, revision, from, changedBy } = spec;
  const change = status.change ?? spec.change;
  const wave = waveToApprove(livePolicy, rollout);
  const isApproval = kind === 'AwaitingApproval' && wave !== null;
  const isAboutEnd = kind !== 'Started' && !isApproval;
  const { completionTime, message }: typeof status = isAboutEnd ? status : {};
  const time = kind === 'Started' ? creationTimestamp : completionTime;
  const reason = oneLine(message ?? spec.reason);
  const command = isApproval
    ? `kubectl reload approve ${policy} -n ${namespace} --wave ${wave}`
    : undefined;
  const clusterPrefix = cluster && `${cluster}: `;
  const changeSuffix = change === undefined ? '' : ` (change ${oneLine(change)})`;
  const subject = `${clusterPrefix}${namespace}/${policy}, ${nameRollout(rollout, spec.summary)}${changeSuffix}`;
  return {
    id: `${uid}-${isApproval ? `${kind}-${wave}` : kind}`,
    kind,
    ...(time !== undefined && { time }),
    ...(cluster && { cluster }),
    namespace,
    policy,
    rollout,
    revision,
    ...(from !== undefined && { from }),
    ...(change !== undefined && { change: oneLine(change) }),
    ...(changedBy !== undefined && { changedBy: oneLine(changedBy) }),
    reason,
    ...(isApproval && { wave }),
    ...(command !== undefined && { command }),
    text: shortenDigests(`${subject}${describe()}`),
  };

  function describe(): string {
    if (kind === 'Started') {
      // The subject has the name of the change already.
      const origin = describeOrigin({ spec: { ...spec, change: undefined } });
      return ` began with ${revision}: ${reason}${origin && ` (${origin})`}`;
    }
    // The command names its wave, so that an old message cannot approve a later one.
    if (isApproval && livePolicy !== undefined)
      return `: ${sayForReceiver({ ...explain(livePolicy), next: `to continue, run ${command}` })}`;
    const past = explainPast(reload);
    if (kind === 'Succeeded') return ` succeeded: ${past.what}`;
    const next = status.explanation?.next;
    return `: ${sayForReceiver({ ...past, next: next === undefined ? null : oneLine(next) })}`;
  }
}

const TEXT_MAX = 1500;

export function sayForReceiver(explanation: Explanation): string {
  return sayExplanation(explanation, TEXT_MAX);
}

type Body = { readonly type: string; readonly body: string };

/**
 * The body for each kind of receiver. A new kind needs a line here, and a paragraph in
 * docs/operations/monitoring.md.
 */
export const FORMATS = {
  CloudEvents: cloudEvent,
  Slack: slack,
  Teams: teams,
  Webhook: fillTemplate,
} as const satisfies Record<string, (message: Message, template: string) => Body>;

/** The fields that a template may use. */
const TEMPLATE_FIELDS = Object.keys(Message.shape);

const PLACEHOLDER = /\{\{\s*([^{}]*?)\s*\}\}/g;

function cloudEvent({ id, time, ...data }: Message): Body {
  const { cluster, namespace, policy, kind, rollout } = data;
  const event = {
    specversion: '1.0',
    id,
    source: `${cluster === undefined ? '' : `//${encodeURIComponent(cluster)}`}/apis/fleetreload.dev/namespaces/${namespace}/reloadpolicies/${policy}`,
    type: `dev.fleetreload.rollout.${kind.toLowerCase()}`,
    subject: kind === 'Held' ? policy : `${policy}-${rollout}`,
    ...(time !== undefined && { time }),
    datacontenttype: 'application/json',
    data,
  };
  return { type: 'application/cloudevents+json; charset=utf-8', body: JSON.stringify(event) };
}

/**
 * The text is escaped, so that a user or an app cannot post a link or notify the whole channel.
 * Mattermost takes the same format, but ignores `mrkdwn`. It leaves only code as it is.
 */
function slack({ text }: Message): Body {
  const quoted = text.replace(/[^\s<>&]+/g, (word) => (MARKUP.test(word) ? asCode(word) : word));
  const escaped = quoted.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
  return json({ text: escaped, mrkdwn: false });
}

/**
 * A word that Mattermost would not show as text: Markdown, a mention, an emoji, or an address such
 * as `https://a`, `www.a` or `a.com/b`. An underscore inside a word is text.
 */
const MARKUP = /[@[\]`\\*~#$]|(?<![a-z0-9])_|_(?![a-z0-9])|:.|www\d{0,3}\.|\.[a-z]{2,4}\//i;

/** A span of code ends at the next run of as many backticks as it began with. */
function asCode(word: string): string {
  const longestRun = Math.max(0, ...(word.match(/`+/g) ?? []).map(({ length }) => length));
  const fence = '`'.repeat(longestRun + 1);
  return longestRun === 0 ? `${fence}${word}${fence}` : `${fence} ${word} ${fence}`;
}

/** Teams shows a TextRun without Markdown, so a user or an app cannot post a link. */
function teams({ text }: Message): Body {
  const content = {
    $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
    type: 'AdaptiveCard',
    version: '1.4',
    body: [{ type: 'RichTextBlock', inlines: [{ type: 'TextRun', text }] }],
  };
  return json({
    type: 'message',
    attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', content }],
  });
}

/**
 * Replaces `{{policy}}` with that field, escaped for a JSON string. A missing field becomes empty.
 */
function fillTemplate(message: Message, template: string): Body {
  if (template === '') return json(message);
  const fields: Readonly<Record<string, string | number | undefined>> = message;
  return {
    type: 'application/json',
    body: template.replace(PLACEHOLDER, (_, name: string) =>
      JSON.stringify(String(fields[name] ?? '')).slice(1, -1),
    ),
  };
}

function json(value: object): Body {
  return { type: 'application/json', body: JSON.stringify(value) };
}

/** The receivers of rollout messages, from the chart's value `messages`. */
export type Messages = z.output<typeof Messages>;
const Messages = z.strictObject({
  cluster: z.string().max(100).default(''),
  receivers: z
    .array(
      z.strictObject({
        name: z.string().regex(/^[a-z]([-a-z0-9]{0,30}[a-z0-9])?$/),
        kind: z.enum(Object.keys(FORMATS) as (keyof typeof FORMATS)[]),
        only: z.array(z.enum(MESSAGE_KINDS)).optional(),
        namespaces: z.array(z.string()).min(1).optional(),
        template: z.string().max(16_384).default(''),
        /** The URL at which the program in external/ takes messages for a broker. */
        relay: z.url().optional(),
      }),
    )
    .max(48)
    .default([]),
});
export type Receiver = Messages['receivers'][number];

/**
 * Whether the receiver gets messages about rollouts in that namespace. `team-a-*` stands for all
 * names that begin with `team-a-`.
 */
export function follows({ namespaces }: Pick<Receiver, 'namespaces'>, namespace: string): boolean {
  return (
    namespaces?.some((it) =>
      it.endsWith('*') ? namespace.startsWith(it.slice(0, -1)) : it === namespace,
    ) ?? true
  );
}

/** Parses the JSON of `--messages`. Throws an error that says what is wrong. */
export function parseMessages(text: string): Messages {
  const messages = parseJsonFlag(Messages, text || '{}');
  const { receivers } = messages;
  const duplicate = receivers.find(
    ({ name }, index) => receivers.findIndex((it) => it.name === name) !== index,
  );
  if (duplicate !== undefined) throw new Error(`two receivers are named ${duplicate.name}`);
  const unknown = receivers.flatMap(({ name, template }) =>
    [...template.matchAll(PLACEHOLDER)]
      .filter(([, field = '']) => !TEMPLATE_FIELDS.includes(field))
      .map(([, field]) => `${name}: no message has {{${field}}}`),
  );
  if (unknown.length > 0) throw new Error(unknown.join('; '));
  return messages;
}

export type Address = {
  readonly url: URL;
  /** The key that signs messages. With null, they are not signed. */
  readonly key: string | null;
  /** The CA of the receiver's certificate, in PEM. With null, the public CAs are trusted. */
  readonly ca: string | null;
};

/** Reads the receiver's address from its mounted Secret, or returns a Problem. */
export async function readAddress(
  { name, relay }: Pick<Receiver, 'name' | 'relay'>,
  folder?: string,
): Promise<Address | Problem> {
  const [address, key, ca] = await readReceiverKeys(name, ['url', 'key', 'ca.crt'], folder);
  if (relay !== undefined)
    return key
      ? { url: new URL(relay), key, ca: null }
      : new Problem(
          'its Secret does not exist, or has no entry named key: messages to a broker must be signed',
        );
  if (!address) return new Problem('its Secret does not exist, or has no key url');
  const url = URL.parse(address);
  // The message does not quote the URL, because anybody who has it can write to the channel.
  if (url === null || !/^https?:$/.test(url.protocol))
    return new Problem('the key url of its Secret is not an http:// or https:// address');
  return { url, key: key || null, ca: ca || null };
}
