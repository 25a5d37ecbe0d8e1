import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Proof } from '../../lib/protocol/protocol.ts';
import { listening } from '../testing/listening.ts';
import { createProbeRepeater, passesProbe } from './repeat-probes.ts';

const TCP = { kind: 'tcp', port: 1, timeoutMs: 60_000 } as const;

/** Returns the times at which `serving` was sent. The app is down from `downAt` until `upAt`. */
async function reload({
  kind = 'signal',
  proof = 'Delivered' as Proof,
  hasProbes = true,
  downAt = 0,
  upAt = 0,
  supersededAt = Infinity,
}) {
  let now = 0;
  const sentAt: number[] = [];
  const assign = {
    content: 'c2',
    handle: { kind, verify: null },
    timeoutMs: 20_000,
    probes: hasProbes ? [TCP] : undefined,
  };
  const repeater = createProbeRepeater({
    now: () => now,
    sleep: async (ms) => {
      now += ms;
      if (now >= supersededAt) repeater.assigned({ ...assign, content: 'c3' });
    },
    passes: async () => now < downAt || now >= upAt,
    send: () => sentAt.push(now),
  });
  repeater.assigned(assign);
  await repeater.acked({ content: 'c2', outcome: { kind: 'applied', proof, agoMs: 0 } });
  return sentAt;
}

for (const [app, expected, title] of [
  [{}, [1_000], 'a quick app is known to serve after one second'],
  [{ downAt: 500, upAt: 15_000 }, [15_000], 'a slow app is known to serve when it does'],
  [{ kind: 'fileWatch', downAt: 2_000, upAt: 9_000 }, [9_000], 'a watcher has time to notice'],
  [{ upAt: 21_000 }, [], 'the probes end with the timeout'],
  [{ upAt: 9_000, supersededAt: 5_000 }, [], 'the probes end with the next assignment'],
  [{ proof: 'Confirmed' }, [], 'a confirmed reload needs no probe'],
  [{ hasProbes: false }, [], 'an operator that sends no probes gets no frame `serving`'],
] as const)
  test(title, async () => assert.deepEqual(await reload(app), expected));

test('a repeated probe has its own headers, and passes only with a success', async (t) => {
  const seen: unknown[] = [];
  const port = await listening(t, (_method, path, _body, { headersDistinct }) => {
    seen.push([headersDistinct['host'], headersDistinct['user-agent']]);
    return [Number(path.slice(1))];
  });
  const headers = [{ name: 'host', value: 'shop' }];
  const ask = (path: string) => passesProbe({ ...TCP, kind: 'http', port, path, headers });
  assert.deepEqual([await ask('/200'), await ask('/302'), await ask('/503')], [true, false, false]);
  assert.deepEqual(seen[0], [['shop'], ['kube-probe/fleet-reload']]);
});

test('a repeated TCP probe passes only if the port is open', async (t) => {
  const port = await listening(t, () => [200]);
  assert.deepEqual([await passesProbe({ ...TCP, port }), await passesProbe(TCP)], [true, false]);
});
