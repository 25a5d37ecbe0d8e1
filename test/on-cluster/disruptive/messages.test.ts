/**
 * Notifications, traces and the history of rollouts.
 *
 * `listener` is one HTTP server that stands in for the receivers and the trace collector.
 * `listener.heard(path)` returns the requests that it got on that path.
 */

import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import type { Reload } from '../../../crds/reload.ts';
import { linesOf } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { createListener, type Listener, type ReceivedRequest } from '../../support/listener.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { applyOperator, SYSTEM } from '../../support/operator.ts';
import { plugin } from '../../support/plugin.ts';
import { createRequest } from '../../support/requests.ts';
import { type Stage, story } from '../../support/story.ts';
import { createTestApp } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const KINDS = ['CloudEvents', 'Slack', 'Teams', 'Webhook'] as const;
const TEMPLATE = '{"title": "{{policy}} {{kind}}", "dedup": "{{id}}"}';
const SIGNING_KEY = 'a key of this test';
const WAVES = '[{ upTo: 1, bake: 1s }, { upTo: 100%, bake: 1s, approval: Required }]';

story('two rollouts are announced, traced and recorded', async (stage) => {
  const { namespace, cluster, operator, t } = stage;
  const listener = await createListener();
  // A fake SQS. `make suite NAME=partners` tests the real brokers.
  const queue = await createListener('{"MessageId": "1"}');
  t.after(() => [listener, queue].forEach((it) => it.close()));
  await installWithReceivers(stage, listener, queue);
  const kind = nodeKind({
    replicas: 2,
    waves: WAVES,
    maxUnavailable: 1,
    reloadMs: 0,
    source: 'ConfigMap',
  });
  const testApp = await createTestApp(namespace, kind, cluster, operator);

  await t.test(
    'each receiver gets signed messages in its own format, including the approval request, and the rollout is one trace',
    async () => {
      await testApp.edit(appConfig('v2'));
      await until('it asks for approval', () => uniqueEvents(listener).length === 2, 60_000);
      assert.equal(
        uniqueEvents(listener)[1]?.data.command,
        `kubectl reload approve web -n ${testApp.namespace} --wave 2`,
      );
      await createRequest(testApp, { action: 'Approve', rollout: 1, wave: 2 });
      assert.equal((await testApp.ended(1)).status?.outcome, 'Succeeded');
      await until(
        'all endpoints have received the final message',
        () =>
          KINDS.every((kind) =>
            /succeeded/i.test(listener.received(`/${kind}`).at(-1)?.body ?? ''),
          ),
        60_000,
      );

      assert.deepEqual(
        uniqueEvents(listener).map(({ type }) => type.split('.').at(-1)),
        ['started', 'awaitingapproval', 'succeeded'],
      );
      const [slack, teams, webhook] = ['Slack', 'Teams', 'Webhook'].map(
        (kind) => listener.received(`/${kind}`).at(-1)?.body ?? '',
      );
      const successText = uniqueEvents(listener)[2]?.data.text ?? '';
      assert.match(
        successText,
        new RegExp(`^test: ${namespace}/web, rollout 1 \\(ConfigMap [^)]+\\) succeeded: `),
      );
      assert.equal(JSON.parse(slack ?? '').text.replaceAll('`', ''), successText);
      assert.ok(teams?.includes(JSON.stringify(successText)));
      assert.deepEqual(JSON.parse(webhook ?? ''), {
        title: 'web Succeeded',
        dedup: uniqueEvents(listener)[2]?.id,
      });
      for (const kind of KINDS)
        for (const message of listener.received(`/${kind}`)) assertSigned(message);

      const bodies = (messages: readonly Pick<ReceivedRequest, 'body'>[]) => [
        ...new Set(messages.map(({ body }) => body)),
      ];
      await until('the broker has all three', () => bodies(queued(queue)).length === 3, 60_000);
      assert.deepEqual(bodies(queued(queue)), bodies(listener.received('/CloudEvents')));
      for (const message of queued(queue)) assertSigned(message);

      await until(
        'the trace is whole',
        () => spans(listener).some(({ parentSpanId }) => parentSpanId === undefined),
        30_000,
      );
      assert.deepEqual(
        spanTree(listener).filter((line) => /rollout|wave|AwaitingApproval/.test(line)),
        [`rollout ${namespace}/web`, '  wave 1', '    AwaitingApproval', '  wave 2'],
      );
    },
  );

  await t.test(
    'unreachable receivers do not block a rollout, and get the same message ids later, even from a new leader',
    async () => {
      const before = events(listener).length;
      listener.setAnswering(false);
      assert.equal(
        (await testApp.rollOut(appConfig('v3', { refuse: 'unknown key' }))).status?.outcome,
        'RolledBack',
      );
      await until('one message broke off', () => events(listener).length > before);
      listener.close();
      const leader = testApp.operator.identity();
      testApp.operator.killLeader();
      await testApp.operator.otherLeads(leader);
      const log = () => linesOf(testApp.operator.leader(), 'operator').join('\n');
      await until(
        'the next leader finds nobody there',
        () => /"a message did not arrive/.test(log()) && log().includes('ECONNREFUSED'),
      );
      listener.setAnswering(true);
      await listener.reopen();
      const delivered = () =>
        events(listener)
          .filter(({ isAnswered }) => isAnswered)
          .slice(before);
      await until('all was told', () => delivered().length === 2, 60_000);
      assert.deepEqual(
        delivered().map(({ type }) => type.split('.').at(-1)),
        ['started', 'rolledback'],
      );
      assert.match(delivered()[1]?.data.text ?? '', /unknown key/);
      assert.deepEqual(
        [
          ...new Set(
            events(listener)
              .slice(before)
              .map(({ id }) => id),
          ),
        ],
        delivered().map(({ id }) => id),
      );
    },
  );

  await t.test(
    'the history says who edited, who approved, and which pods had the edit',
    async () => {
      const { status, stdout } = await plugin([
        'history',
        'web',
        '-o',
        'json',
        '-n',
        testApp.namespace,
      ]);
      assert.equal(status, 0);
      const { items } = JSON.parse(stdout) as { items: readonly Reload[] };
      assert.deepEqual(
        items.map((it) => it.status?.outcome),
        ['Succeeded', 'RolledBack'],
      );
      const [first] = items;
      assert.match(first?.spec.changedBy ?? '', /^kubectl/);
      assert.deepEqual(
        [first?.status?.waves?.[1]?.approvedBy, first?.status?.actions?.[0]?.action],
        ['field manager kubectl-create', 'Approve'],
      );
      assert.deepEqual(
        first?.status?.pods?.applied,
        testApp
          .pods()
          .map(({ metadata }) => metadata.name)
          .toSorted(),
      );
    },
  );
});

async function installWithReceivers(
  { operator, t }: Stage,
  listener: Listener,
  queue: Listener,
): Promise<void> {
  const bus = {
    name: 'bus',
    kind: 'CloudEvents',
    secret: 'told-bus',
    broker: { sqs: { queue: queue.url('/1/rollouts'), region: 'us-east-1' } },
  };
  const chats = KINDS.map((kind) => ({
    name: kind.toLowerCase(),
    kind,
    secret: `told-${kind.toLowerCase()}`,
    ...(kind === 'Webhook' && { template: TEMPLATE }),
  }));
  const receivers = [...chats, bus];
  const secrets = receivers.map(({ kind, secret }) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: secret, namespace: SYSTEM, labels: { told: 'e2e' } },
    stringData: {
      url: listener.url(`/${kind}`),
      key: SIGNING_KEY,
      accessKeyId: 'a',
      secretAccessKey: 'b',
    },
  }));
  await kubectl(
    ['apply', '-f', '-'],
    JSON.stringify({ apiVersion: 'v1', kind: 'List', items: secrets }),
  );
  t.after(() => kubectl(['delete', 'secret', '-n', SYSTEM, '-l', 'told=e2e']));
  await applyOperator([], {
    messages: { cluster: 'test', receivers },
    externalConfig: { enabled: true },
    env: tracesTo(listener),
  });
  await operator.settle();
}

function tracesTo(listener: Listener): readonly object[] {
  return [{ name: 'OTEL_EXPORTER_OTLP_ENDPOINT', value: listener.url('') }];
}

type CloudEvent = {
  readonly id: string;
  readonly type: string;
  readonly data: { readonly text: string; readonly command?: string };
};

function events(listener: Listener): readonly (CloudEvent & Pick<ReceivedRequest, 'isAnswered'>)[] {
  return listener
    .received('/CloudEvents')
    .map(({ body, isAnswered }) => ({ ...JSON.parse(body), isAnswered }));
}

/** The events without duplicates. A slow response on a busy machine causes a redelivery. */
function uniqueEvents(listener: Listener): ReturnType<typeof events> {
  return events(listener).filter(({ id }, i, all) => all.findIndex((it) => it.id === id) === i);
}

/** The messages as a consumer of the queue would receive them. */
function queued(queue: Listener): readonly Pick<ReceivedRequest, 'headers' | 'body'>[] {
  return queue.received('/').map(({ body }) => {
    const { MessageBody, MessageAttributes } = JSON.parse(body);
    const attributes = Object.entries<{ readonly StringValue: string }>(MessageAttributes);
    return {
      body: MessageBody,
      headers: Object.fromEntries(attributes.map(([name, { StringValue }]) => [name, StringValue])),
    };
  });
}

/** Checks the signature as https://www.standardwebhooks.com specifies it. */
function assertSigned({ headers, body }: Pick<ReceivedRequest, 'headers' | 'body'>): void {
  const signed = `${headers['webhook-id']}.${headers['webhook-timestamp']}.${body}`;
  assert.equal(
    headers['webhook-signature'],
    `v1,${createHmac('sha256', SIGNING_KEY).update(signed).digest('base64')}`,
  );
}

type Span = {
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly name: string;
  readonly startTimeUnixNano: string;
};

function spans(listener: Listener): readonly Span[] {
  return listener
    .received('/v1/traces')
    .flatMap(({ body }) => JSON.parse(body).resourceSpans[0].scopeSpans[0].spans as Span[]);
}

function spanTree(listener: Listener, parentId?: string, indent = ''): readonly string[] {
  return spans(listener)
    .filter(({ parentSpanId }) => parentSpanId === parentId)
    .toSorted((a, b) => (a.startTimeUnixNano < b.startTimeUnixNano ? -1 : 1))
    .flatMap(({ name, spanId }) => [
      `${indent}${name}`,
      ...spanTree(listener, spanId, `${indent}  `),
    ]);
}
