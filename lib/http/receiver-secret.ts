/** The Secret of a receiver, and what its key signs. The program for ExternalConfigs uses both, too: it passes messages on to brokers. */

import { createHmac } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

/** Where the chart mounts the Secret of each receiver, in a folder of its name. */
const SECRETS = '/etc/fleet-reload/messages';

/** The values of these keys, trimmed. A key that is missing is empty. Read for each message, so that a Secret may change at any time. */
export function readReceiverKeys(receiver: string, keys: readonly string[], folder = SECRETS): Promise<readonly string[]> {
  return Promise.all(keys.map(async (key) => (await readFile(join(folder, receiver, key), 'utf8').catch(() => '')).trim()));
}

/** As the Standard Webhooks have it, so that their libraries check it. A key `whsec_…` is base64, any other is taken as it is. */
export function signed(
  key: string,
  id: string,
  body: string,
  now: number,
): Readonly<Record<'webhook-timestamp' | 'webhook-signature', string>> {
  const secret = key.startsWith('whsec_') ? Buffer.from(key.slice('whsec_'.length), 'base64') : key;
  const timestamp = String(Math.floor(now / 1000));
  const mac = createHmac('sha256', secret).update(`${id}.${timestamp}.${body}`).digest('base64');
  return { 'webhook-timestamp': timestamp, 'webhook-signature': `v1,${mac}` };
}
