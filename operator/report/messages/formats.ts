import type { Message } from './message.ts';

type Body = { readonly type: string; readonly body: string };

/** How each kind of receiver wants to read a message. To add one is a line here, and its paragraph in docs/messages.md. */
export const FORMATS = {
  CloudEvents: cloudEvent,
  Slack: slack,
  Teams: teams,
  Webhook: filledIn,
} as const satisfies Record<string, (message: Message, template: string) => Body>;

/** What a template may name. */
export const TEMPLATE_FIELDS: readonly string[] = [
  'id',
  'kind',
  'time',
  'cluster',
  'namespace',
  'policy',
  'rollout',
  'revision',
  'from',
  'changedBy',
  'because',
  'wave',
  'command',
  'digest',
  'text',
] satisfies readonly (keyof Message)[];

const PLACE = /\{\{\s*([^{}]*?)\s*\}\}/g;

/** Names in the template that no message has. */
export function unknownFields(template: string): readonly string[] {
  return [...template.matchAll(PLACE)].flatMap(([, name = '']) => (TEMPLATE_FIELDS.includes(name) ? [] : [name]));
}

function cloudEvent({ id, time, ...data }: Message): Body {
  const { cluster, namespace, policy, kind, rollout } = data;
  const event = {
    specversion: '1.0',
    id,
    source: `${cluster === undefined ? '' : `//${encodeURIComponent(cluster)}`}/apis/fleetreload.dev/namespaces/${namespace}/reloadpolicies/${policy}`,
    type: `dev.fleetreload.rollout.${kind.toLowerCase()}`,
    subject: `${policy}-${rollout}`,
    ...(time !== undefined && { time }),
    datacontenttype: 'application/json',
    data,
  };
  return { type: 'application/cloudevents+json; charset=utf-8', body: JSON.stringify(event) };
}

/** What people and apps wrote is text, and neither a link nor a call of the whole channel. */
function slack({ text }: Message): Body {
  const escaped = text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
  return json({ text: escaped, mrkdwn: false });
}

/** A TextRun is shown as it is: no Markdown, and so no links, in what people and apps wrote. */
function teams({ text }: Message): Body {
  const content = {
    $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
    type: 'AdaptiveCard',
    version: '1.4',
    body: [{ type: 'RichTextBlock', inlines: [{ type: 'TextRun', text }] }],
  };
  return json({ type: 'message', attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', content }] });
}

/** `{{policy}}` becomes the field as it stands inside a JSON string; nothing where the message has none. */
function filledIn(message: Message, template: string): Body {
  if (template === '') return json(message);
  const fields: Readonly<Record<string, string | number | undefined>> = message;
  return {
    type: 'application/json',
    body: template.replace(PLACE, (_, name: string) => JSON.stringify(String(fields[name] ?? '')).slice(1, -1)),
  };
}

function json(value: object): Body {
  return { type: 'application/json', body: JSON.stringify(value) };
}
