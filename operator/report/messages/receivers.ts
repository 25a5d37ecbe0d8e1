import { z } from 'zod';
import { FORMATS, unknownFields } from './formats.ts';
import { MESSAGE_KINDS } from './message.ts';
import { readReceiverKeys } from '../../../lib/http/auth-headers.ts';

/** Who is told of rollouts, as the chart's value `messages` says it. */
export type Messages = z.output<typeof Messages>;
const Messages = z.strictObject({
  cluster: z.string().max(100).default(''),
  receivers: z
    .array(
      z.strictObject({
        name: z.string().regex(/^[a-z]([-a-z0-9]{0,30}[a-z0-9])?$/),
        kind: z.enum(Object.keys(FORMATS) as (keyof typeof FORMATS)[]),
        only: z.array(z.enum(MESSAGE_KINDS)).optional(),
        template: z.string().max(16_384).default(''),
        /** Where the program for ExternalConfigs takes the messages for a broker. */
        relay: z.url().optional(),
      }),
    )
    .max(8)
    .default([]),
});
export type Receiver = Messages['receivers'][number];

/** Nobody is told. */
export const NO_MESSAGES: Messages = { cluster: '', receivers: [] };

/** Or what is wrong with the text. */
export function parseMessages(text: string): Messages | string {
  if (text === '') return NO_MESSAGES;
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    return 'is no JSON';
  }
  const parsed = Messages.safeParse(json);
  if (!parsed.success) return parsed.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`).join('; ');
  const { receivers } = parsed.data;
  const twice = receivers.find(({ name }, index) => receivers.findIndex((it) => it.name === name) !== index);
  if (twice !== undefined) return `two receivers are named ${twice.name}`;
  const unknown = receivers.flatMap(({ name, template }) => unknownFields(template).map((field) => `${name}: no message has {{${field}}}`));
  return unknown.length === 0 ? parsed.data : unknown.join('; ');
}

export type Address = {
  readonly url: URL;
  /** What messages are signed with; null: they are not. */
  readonly key: string | null;
  /** Who signed the receiver's certificate; null: one that everybody trusts. */
  readonly ca: string | null;
};

/** A sentence where the receiver has no address. */
export async function readAddress({ name, relay }: Pick<Receiver, 'name' | 'relay'>, folder?: string): Promise<Address | string> {
  const [address, key, ca] = await readReceiverKeys(name, ['url', 'key', 'ca.crt'], folder);
  if (relay !== undefined)
    return key
      ? { url: new URL(relay), key, ca: null }
      : 'its Secret is not there, or has no entry named key: messages to a broker must be signed';
  if (!address) return 'its Secret is not there, or has no key url';
  const url = URL.parse(address);
  // The address itself is a secret: who has it can write to the channel.
  if (url === null || !/^https?:$/.test(url.protocol)) return 'the key url of its Secret is no http:// or https:// address';
  return { url, key: key || null, ca: ca || null };
}
