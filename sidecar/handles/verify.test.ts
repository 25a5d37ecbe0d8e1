/**
 * After a reload, `verify` polls the app until it reports the new revision. These tests check which
 * failure is reported when the time runs out.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { holdClock } from '../../test/support/held-clock.ts';
import { verify } from './verify.ts';

/**
 * The app answers only the first poll. `first` and `second` are the times of the polls in ms,
 * within the last 5 s of a timeout of 6 s.
 */
for (const [title, first, second, message] of [
  [
    'is reported with its previous answer if the last poll had almost no time',
    4500,
    4900,
    'answered "r1" for 6s, not "r2"',
  ],
  [
    'that hangs for a long time is reported as not answering',
    3000,
    3900,
    'did not answer within 1.1s',
  ],
] as const)
  test(`an app ${title}`, async (t) => {
    const clock = holdClock(t);
    let asked = 0;
    const { port } = await listen(
      t,
      http.createServer((_, response) => {
        if (asked++ === 0) response.end('r1');
        else clock.turn(5000);
      }),
    );
    const result = await verifyAt(port, [first, second]);
    assert.deepEqual(result, {
      kind: 'failed',
      message: `GET 127.0.0.1:${port}/ ${message}`,
      appReached: true,
    });
  });

test('an app that starts listening and then hangs is not reported as absent', async (t) => {
  const clock = holdClock(t);
  const app = http.createServer(() => clock.turn(5000));
  const { port } = await listen(t, app);
  await new Promise((closed) => app.close(closed));
  const result = await verifyAt(port, [4500, 4900], () => void app.listen(port, '127.0.0.1'));
  assert.deepEqual(result, {
    kind: 'failed',
    message: `GET 127.0.0.1:${port}/ did not answer within 0.1s`,
    appReached: true,
  });
});

/** `between` runs after the first poll. */
function verifyAt(port: number, [first, second]: readonly [number, number], between = () => {}) {
  const proof = { kind: 'http', port, path: '/', jsonPath: null, equals: 'Revision' } as const;
  // The clock is read at the start, before each pause, and at each poll.
  const clock = [() => 0, () => 0, () => first, () => (between(), first), () => second];
  const context = {
    now: () => clock.shift()?.() ?? 5000,
    quote: (text: string) => text,
    signal: new AbortController().signal,
  };
  const work = {
    assign: { handle: { verify: proof } },
    onDisk: { revision: 'r2' },
    before: null,
    timeoutMs: 5000,
    usedMs: 1000,
  };
  return verify(work as never, context as never);
}

async function listen(t: TestContext, app: http.Server): Promise<AddressInfo> {
  app.listen(0, '127.0.0.1');
  t.after(() => (app.closeAllConnections(), app.close()));
  await once(app, 'listening');
  return app.address() as AddressInfo;
}
