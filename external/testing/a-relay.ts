import type { TestContext } from 'node:test';
import { signWebhook } from '../../lib/http/auth-headers.ts';
import { parseBrokers, serveRelay } from '../endpoints/relay.ts';
import { CLOCK_WITHOUT_TIMEOUTS } from './a-shop.ts';

const KEY = 'a key of this test';

/**
 * Starts a relay that forwards notifications for the receiver `bus` to `broker`. Returns a function
 * that posts a signed message, as the operator does, and resolves with the response's status and
 * body, such as `202 the broker has the message`.
 */
export async function aRelay(
  t: TestContext,
  broker: object,
  secret: Readonly<Record<string, string>> = {},
) {
  const brokers = parseBrokers(JSON.stringify({ bus: broker }));
  const values: typeof secret = { key: KEY, ...secret };
  const readKeys = async (_receiver: string, keys: readonly string[]) =>
    keys.map((key) => values[key] ?? '');
  const { port, close } = await serveRelay({
    port: 0,
    brokers,
    // On a busy machine, loading a broker's library can take longer than the relay waits.
    clock: CLOCK_WITHOUT_TIMEOUTS,
    readKeys,
    mayAsk: () => true,
  });
  t.after(close);
  return async (
    body: string,
    { id = 'uid-Started', key = KEY, receiver = 'bus', signedBody = body, ageMs = 0 } = {},
  ) => {
    const headers = {
      'content-type': 'application/json',
      'webhook-id': id,
      ...signWebhook(key, id, signedBody, Date.now() - ageMs),
    };
    const answer = await fetch(`http://127.0.0.1:${port}/${receiver}`, {
      method: 'POST',
      headers,
      body,
    });
    return `${answer.status} ${(await answer.text()).trim()}`;
  };
}
