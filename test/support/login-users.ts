/**
 * A handle, both gates and an ExternalConfig, which all log in with the Secret `login`. Each
 * returns `ok`, or what went wrong.
 */

import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { Handle, handleToWire } from '../../crds/handles/handle.ts';
import { aConfig, aPoller, aShop, CLOCK_WITHOUT_TIMEOUTS } from '../../external/testing/a-shop.ts';
import { encodeSecret, SEND_TO } from '../../lib/access/secret-keys.ts';
import type { GateContext, Outcome } from '../../lib/gates/gate.ts';
import { mapGates } from '../../lib/gates/table.ts';
import { aBake, podsAt } from '../../lib/gates/testing/a-bake.ts';
import { createHttpClient } from '../../lib/http/http-client.ts';
import { createTokenCache } from '../../lib/http/oauth2.ts';
import { readHandle, runnerFor } from '../../sidecar/handles/index.ts';
import type { HandleContext } from '../../sidecar/handles/kind.ts';

/** The server at `origin` must answer with this body. */
export const PROMETHEUS_ANSWER =
  '{"status":"success","data":{"resultType":"scalar","result":[0,"1"]}}';

export function createLoginUsers(t: TestContext, origin: string, type: string, caPem?: string) {
  const shop = aShop();
  const logins = fs.mkdtempSync(join(tmpdir(), 'logins-'));
  t.after(() => fs.rmSync(logins, { recursive: true }));
  const writeSecret = (name: string, texts: Readonly<Record<string, string>>, sendTo = origin) => {
    shop.put('secrets', name, {
      metadata: { name, annotations: { [SEND_TO]: sendTo } },
      data: encodeSecret(texts),
    });
    fs.mkdirSync(join(logins, 'secrets', name), { recursive: true });
    for (const [key, text] of Object.entries(texts))
      fs.writeFileSync(join(logins, 'secrets', name, key), text);
  };
  writeSecret('ca', { 'ca.crt': caPem ?? '' });
  const trust = caPem === undefined ? {} : { ca: { secret: { name: 'ca', key: 'ca.crt' } } };
  const auth = {
    type,
    secret: { name: 'login' },
    ...(type === 'OAuth2' && { oauth2: { scopes: ['openid'], ...trust } }),
  };
  const scheme = caPem === undefined ? 'HTTP' : 'HTTPS';
  const request = { port: Number(new URL(origin).port), path: '/', scheme, auth, ...trust };
  const { signal } = new AbortController();
  const context = {
    logins,
    proc: '/proc',
    tokens: createTokenCache(),
    quote: (text: string) => text,
    wallClock: () => 0,
    timeoutMs: 60_000,
    signal,
  } as HandleContext;

  const ask = createHttpClient(CLOCK_WITHOUT_TIMEOUTS, () => true);
  const inTurn: GateContext['inTurn'] = (work) => work();
  const gateContext = {
    kube: shop.kube,
    ask,
    askServer: ask,
    inTurn,
    podOf: podsAt('127.0.0.1'),
  } as unknown as GateContext;
  const measure = async (gates: object) => {
    const bake = aBake({ gates, handle: { restart: {} }, measure: { control: [] } });
    const all = mapGates(bake.policy.spec.gates, (kind, entry) =>
      kind.plan(entry).name === 'own' ? kind.measure(entry, gateContext) : null,
    );
    return describeOutcome(await all.find((it) => it !== null)?.measure(bake, signal));
  };
  const users = {
    handle: async () => {
      const handle = readHandle(handleToWire(Handle.parse({ http: request })), null);
      const result = await runnerFor(handle).fire(handle, null, context);
      if (result.kind === 'fired') return 'ok';
      return `${result.login && !result.appReached ? 'held' : 'failed'}: ${result.message}`;
    },
    httpGate: () => measure({ http: [{ name: 'own', ...request }] }),
    metricsGate: () =>
      measure({
        metrics: [
          { name: 'own', max: '1', prometheus: { address: origin, query: 'up', auth, ...trust } },
        ],
      }),
    externalConfig: async () => {
      const result = await aPoller(shop.kube)(
        aConfig({ http: { address: `${origin}/`, file: 'app.json', auth, ...trust } }),
      );
      if (result.kind !== 'refused') return 'ok';
      return `${result.reason.startsWith('Login') ? 'held' : 'failed'}: ${result.message}`;
    },
  };
  const tryAll = () => Promise.all(Object.values(users).map((use) => use()));
  return { ...users, tryAll, writeSecret, kube: shop.kube };
}

function describeOutcome(outcome: Outcome | undefined): string {
  if (outcome?.kind === 'unknown' && outcome.mistake) return `held: ${outcome.message}`;
  const hasPassed =
    outcome?.kind === 'values' || (outcome?.kind === 'answers' && outcome.wrong.length === 0);
  return hasPassed ? 'ok' : `failed: ${JSON.stringify(outcome)}`;
}
