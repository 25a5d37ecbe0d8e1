/** A real server rejects the login of `verify`. Is that the fault of the edit, or of the login? */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { accessToWire } from '../../crds/access.ts';
import { createTokenCache } from '../../lib/http/oauth2.ts';
import type { PodContext } from '../handles/kind.ts';
import type { Work, WorkResult } from '../state/work.ts';
import { anIdleWatcher } from '../testing/idle-watcher.ts';
import { listening } from '../testing/listening.ts';
import { anAssignment } from '../testing/operator-double.ts';
import { createEffectRunner } from './effects.ts';

const TIMEOUT_MS = 600_000;

for (const type of ['Bearer', 'OAuth2'] as const) {
  test(`${type}: a wrong login does not count against the edit`, async (t) => {
    const app = await anApp(t, type, 'typo');
    assert.equal(await app.edit('2.1', 'old'), 'held after the reload');
    app.writeToken('old');
    assert.equal(await app.edit('2.1-1', 'old'), 'confirmed');
  });

  test(`${type}: an edit can introduce the login`, async (t) => {
    const app = await anApp(t, type, 'new');
    assert.equal(await app.edit('2.1', 'new'), 'confirmed');
  });

  test(`${type}: an edit that breaks the login is refused`, async (t) => {
    const app = await anApp(t, type, 'old');
    assert.equal(await app.edit('2.1', 'new'), 'refused');
  });

  test(`${type}: the app reloads an edit only once for each wrong login`, async (t) => {
    const app = await anApp(t, type, 'typo');
    await app.edit('2.1', 'new');
    assert.equal(await app.edit('2.1-1', 'new'), 'held before the reload');
    assert.equal(await app.edit('3.1', 'new'), 'held after the reload');
    app.writeToken('new');
    assert.equal(await app.edit('3.1-1', 'new'), 'confirmed');
  });
}

test('the edit continues when the app has learned the login from elsewhere', async (t) => {
  const app = await anApp(t, 'Bearer', 'new');
  await app.edit('2.1', 'old');
  app.accept('new');
  assert.equal(await app.edit('2.1-1', 'new'), 'confirmed');
});

test('a CA that the pod has not mounted holds the edit before the app reloads', async (t) => {
  const ca = { configMap: { name: 'trust', key: 'ca.crt' } };
  const app = await anApp(t, 'OAuth2', 'old', { scheme: 'HTTPS', ca });
  assert.equal(await app.edit('2.1', 'old'), 'held before the reload');
});

/** The app accepts the token `old`. The sidecar's Secret gives it `token`. */
async function anApp(t: TestContext, type: 'Bearer' | 'OAuth2', token: string, tls: object = {}) {
  let accepted = 'old';
  let now = 0;
  const port = await listening(t, (method, url, _body, { headers }) => {
    if (method === 'POST') return [200, { access_token: url.slice(1) }];
    now += TIMEOUT_MS / 2;
    return [headers.authorization === `Bearer ${accepted}` ? 200 : 401];
  });
  const logins = fs.mkdtempSync(path.join(os.tmpdir(), 'logins-'));
  t.after(() => fs.rmSync(logins, { recursive: true }));
  fs.mkdirSync(`${logins}/secrets/login`, { recursive: true });
  const writeToken = (value: string) => {
    const tokenUrl = `http://127.0.0.1:${port}/${value}`;
    const keys = { token: value, clientId: 'web', clientSecret: 'secret', tokenUrl };
    for (const [key, text] of Object.entries(keys))
      fs.writeFileSync(`${logins}/secrets/login/${key}`, text);
  };
  writeToken(token);

  let onResult: (result: WorkResult) => void = () => {};
  const runner = createEffectRunner({
    reads: anIdleWatcher(),
    folders: new Map(),
    context: { logins, proc: '/proc', tokens: createTokenCache(), now: () => now } as PodContext,
    send: () => true,
    ended: (_, result) => onResult(result),
  });
  const run = (work: Work) =>
    new Promise<WorkResult>((resolve) => {
      onResult = resolve;
      runner.run({ do: 'work', ticket: 1, work });
    });
  const access = accessToWire({
    scheme: 'HTTP',
    auth: { type, secret: { name: 'login' } },
    ...tls,
  });
  const verify = { kind: 'http', port, path: '/', jsonPath: null, equals: null, access } as const;

  /** Tries an edit with which the app accepts `newToken`. A failed edit is taken back. */
  const edit = async (attempt: string, newToken: string) => {
    const assign = anAssignment({}, { attempt, handle: { kind: 'fileWatch', verify } });
    const onDisk = { content: assign.content, revision: assign.revision, files: [], folders: [] };
    const step = { assign, onDisk, timeoutMs: TIMEOUT_MS };
    const precheck = await run({ ...step, kind: 'precheck', isRollback: false });
    if (precheck.kind === 'failed') return precheck.login ? 'held before the reload' : 'refused';
    const oldToken = accepted;
    accepted = newToken;
    const result = await run({ ...step, kind: 'verify', before: null, resumed: false, usedMs: 0 });
    if (result.kind !== 'failed') return 'confirmed';
    accepted = oldToken;
    return result.login ? 'held after the reload' : 'refused';
  };
  return { edit, writeToken, accept: (value: string) => (accepted = value) };
}
