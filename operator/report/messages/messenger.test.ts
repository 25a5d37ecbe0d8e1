/**
 * Tests the delivery of messages about rollouts to receivers, such as a Slack channel. A Reload's
 * `status.messages` records the last message that each receiver accepted, or `Due` if there is none
 * yet. `accepted` lists deliveries as `<receiver> <message id>`, and `pass(ms)` advances the clock.
 */

import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { test } from 'node:test';
import type { Reload, ReloadStatus } from '../../../crds/reload.ts';
import type { HttpAnswer, HttpRequest } from '../../../lib/http/http-client.ts';
import type { CallOptions } from '../../../lib/kube/client.ts';
import { passingTime } from '../../../lib/kube/testing/passing-time.ts';
import type { PolicyEntry } from '../../../lib/policy/read-policy.ts';
import { aReload } from '../history/testing/a-shop.ts';
import { parseMessages } from './message.ts';
import { createMessenger } from './messenger.ts';

const ENDED: ReloadStatus = {
  outcome: 'Succeeded',
  message: 'every wave passed',
  messages: { team: 'Due', pager: 'Due' },
};

test('an unavailable receiver gets all messages in order when it recovers, and does not delay others', async () => {
  const shop = aMessenger([aReload('web-3', {}, ENDED)]);
  shop.answers.set('team', 503);
  // Simulate pod events, each of which schedules the messenger.
  for (let second = 0; second < 60; second++) {
    shop.schedule();
    await shop.pass(1_000);
  }
  assert.deepEqual(shop.accepted, ['pager uid-web-3-Started', 'pager uid-web-3-Succeeded']);
  assert.ok(
    shop.tries('team') >= 3 && shop.tries('team') <= 8,
    `${shop.tries('team')} tries in a minute`,
  );
  shop.answers.set('team', 200);
  await shop.pass(300_000);
  assert.deepEqual(shop.accepted.slice(2), ['team uid-web-3-Started', 'team uid-web-3-Succeeded']);
  assert.deepEqual(shop.reloads.get('web-3')?.status?.messages, { team: 'Ended', pager: 'Ended' });
});

test('a held edit is reported once, after an outage too, and not again by each new leader', async () => {
  const aHeldPolicy = (uid: string, since: number) => {
    const status = {
      phase: 'Degraded',
      sourceRevision: 'r2',
      reasons: [{ reason: 'PreflightFailed', text: 'no JSON' }],
      conditions: [{ type: 'Stalled', lastTransitionTime: new Date(since).toISOString() }],
    };
    const policy = {
      metadata: { namespace: 'shop', name: 'web', uid },
      spec: { targets: {} },
      status,
    };
    return { kind: 'policy', policy } as unknown as PolicyEntry;
  };
  const policies = [aHeldPolicy('old', -3_600_000)];
  const shop = aMessenger([], () => true, policies);
  await shop.pass(1_000);
  shop.answers.set('team', 503);
  policies.push(aHeldPolicy('new', 0));
  for (const status of [503, 200, 200]) {
    shop.answers.set('team', status);
    shop.schedule();
    await shop.pass(300_000);
  }
  assert.deepEqual(shop.accepted, ['pager new-Held-r2-0', 'team new-Held-r2-0']);
  assert.match(
    String(shop.requests.at(-1)?.body),
    /Held\. The edit was not rolled out\. Why: .*no JSON/,
  );
});

test('a new leader resends an unrecorded message with the same id', async () => {
  const shop = aMessenger([aReload('web-3', {}, { ...ENDED, messages: { team: 'Started' } })]);
  shop.refuseWrites(true);
  await shop.pass(500);
  assert.deepEqual(shop.accepted, ['team uid-web-3-Succeeded']);
  shop.refuseWrites(false);
  await shop.stop();
  const next = aMessenger([...shop.reloads.values()]);
  await next.pass(5_000);
  await next.pass(5_000);
  assert.deepEqual(next.accepted, ['team uid-web-3-Succeeded']);
});

test('a rejected message does not block later ones', async () => {
  const shop = aMessenger([aReload('web-3', {}, ENDED), aReload('web-4', {}, ENDED)]);
  shop.answers.set('uid-web-3-Started', 400);
  await shop.pass(1_000);
  assert.deepEqual(
    shop.accepted.filter((it) => it.startsWith('team')),
    ['team uid-web-3-Succeeded', 'team uid-web-4-Started', 'team uid-web-4-Succeeded'],
  );
});

test('a rejected message is retried with backoff, while new messages are sent immediately', async () => {
  const shop = aMessenger([aReload('web-3')]);
  const toTeam = () => shop.accepted.filter((it) => it.startsWith('team'));
  const after = async (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      shop.schedule();
      await shop.pass(1_000);
    }
  };
  shop.answers.set('uid-web-3-Started', 400);
  await after(600);
  assert.ok(
    shop.tries('team') >= 5 && shop.tries('team') <= 12,
    `${shop.tries('team')} tries in ten minutes`,
  );
  shop.reloads.set('web-4', aReload('web-4'));
  await after(3);
  assert.deepEqual(toTeam(), ['team uid-web-4-Started']);
  shop.reloads.set('web-3', aReload('web-3', {}, ENDED));
  await after(3);
  assert.deepEqual(toTeam(), ['team uid-web-4-Started', 'team uid-web-3-Succeeded']);
});

test('a receiver that refused all messages gets them in order when it accepts them again', async () => {
  const shop = aMessenger([aReload('web-3', {}, ENDED)]);
  shop.answers.set('team', 404);
  await shop.pass(60_000);
  shop.answers.set('team', 200);
  await shop.pass(300_000);
  assert.deepEqual(shop.accepted.slice(2), ['team uid-web-3-Started', 'team uid-web-3-Succeeded']);
});

test('a former leader sends no messages', async () => {
  const shop = aMessenger([aReload('web-3', {}, ENDED)], () => false);
  await shop.pass(10_000);
  assert.equal(shop.requests.length, 0);
});

test('a message has a Standard Webhooks signature', async () => {
  const shop = aMessenger([aReload('web-3', {}, ENDED)]);
  await shop.pass(1_000);
  const [{ headers = {}, body } = { headers: {}, body: '' }] = shop.requests;
  const signedText = `${headers['webhook-id']}.${headers['webhook-timestamp']}.${body}`;
  const mac = createHmac('sha256', Buffer.from('c2VjcmV0', 'base64'))
    .update(signedText)
    .digest('base64');
  assert.equal(headers['webhook-signature'], `v1,${mac}`);
});

/** Two receivers, `team` and `pager`; `answers` has the status of a receiver, or of one message. */
function aMessenger(existing: readonly Reload[], leads = () => true, policies: PolicyEntry[] = []) {
  const { time, pass } = passingTime();
  const reloads = new Map(existing.map((reload) => [reload.metadata.name, reload]));
  const answers = new Map<string, number>();
  const requests: HttpRequest[] = [];
  const accepted: string[] = [];
  let refusing = false;
  // The receiver `others` follows another namespace, so no test expects a message to it.
  const messages = parseMessages(
    '{"receivers":[{"name":"team","kind":"Webhook"},{"name":"pager","kind":"CloudEvents","namespaces":["blog","sh*"]},{"name":"others","kind":"Slack","namespaces":["sh"]}]}',
  );
  const log = { debug() {}, info() {}, warn() {}, error() {} };
  const messenger = createMessenger(
    {
      messages,
      log,
      now: time.now,
      lead: { isLeading: leads },
      policies: { get: () => undefined, list: () => policies },
      reloads: { get: (key) => reloads.get(key), list: () => [...reloads.values()] },
      kube: {
        get: async () => null,
        list: async <T>(_: string, options: CallOptions = {}) => {
          const found = reloads.get(
            String(options.query?.fieldSelector).replace('metadata.name=', ''),
          );
          return { metadata: { resourceVersion: '1' }, items: (found ? [found] : []) as T[] };
        },
        patch: async <T>(path: string, body: object) => {
          if (refusing) throw new Error('no answer');
          const name = path.split('/').at(-2) ?? '';
          const reload = reloads.get(name) ?? aReload(name);
          const { status } = body as { readonly status: ReloadStatus };
          reloads.set(name, {
            ...reload,
            status: {
              ...reload.status,
              messages: { ...reload.status?.messages, ...status.messages },
            },
          });
          return {} as T;
        },
      },
      addressOf: async ({ name }) => ({
        url: new URL(`https://${name}.example/hook`),
        key: 'whsec_c2VjcmV0',
        ca: null,
      }),
      onAnswer() {},
      ask: async (question): Promise<HttpAnswer> => {
        requests.push(question);
        const receiver = nameIn(question);
        const id = question.headers?.['webhook-id'] ?? '';
        const status = answers.get(id) ?? answers.get(receiver) ?? 200;
        if (status === 200) accepted.push(`${receiver} ${id}`);
        return { kind: 'answer', status, body: '' };
      },
    },
    time,
  );
  return {
    reloads,
    answers,
    requests,
    accepted,
    pass,
    schedule: messenger.schedule,
    stop: messenger.stop,
    refuseWrites: (yes: boolean) => (refusing = yes),
    tries: (receiver: string) =>
      requests.filter((question) => nameIn(question) === receiver).length,
  };
}

function nameIn({ origin }: HttpRequest): string {
  return new URL(origin).hostname.replace('.example', '');
}
