/**
 * Each pod requests every revision, with a real token. Two namespaces use the same policy and
 * source names, so only the token tells their pods apart.
 */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { type ClientOptions, WebSocket } from 'ws';
import { connect, type Kube } from '../../../lib/kube/client.ts';
import { keepAuthority } from '../../../lib/pki/authority.ts';
import { issue } from '../../../lib/pki/certificates.ts';
import { turnedClock } from '../../../lib/process/testing/turned-clock.ts';
import { LINK_PATH, type SourcePath, SUBPROTOCOL } from '../../../lib/protocol/protocol.ts';
import { createLink, type Link } from '../../../operator/link/link.ts';
import { aHello, aSidecar, refusal } from '../../../operator/link/testing/a-link.ts';
import { tokenReview } from '../../../operator/link/token-review.ts';
import { keysReader, withSignatureCheck } from '../../../operator/link/token-signatures.ts';
import { createMetrics } from '../../../operator/report/metrics/registry.ts';
import { anAssignment } from '../../../sidecar/testing/operator-double.ts';
import {
  type BoundPod,
  makeNamespace,
  makePod,
  removePod,
  resigned,
  tokenOf,
  tokenOfPod,
} from '../../support/bound-tokens.ts';

const POD_IP = '127.0.0.1';
const OTHER_IP = '127.0.0.2';
const POLICIES = ['web', 'api'] as const;
const namespaces = ['a', 'b'].map(
  (name) => `identity-${name}-${randomBytes(4).toString('hex')}`,
) as [string, string];
const metrics = createMetrics();
const clock = turnedClock(Date.now());
const pods = new Map<string, BoundPod & { readonly managed: boolean; readonly ip: string }>();
let kube: Kube;
let ca: string;
let link: Link;

before(async () => {
  kube = await connect({ version: 'test' });
  for (const name of namespaces) await makeNamespace(kube, name);
  const { authority } = await keepAuthority(kube, namespaces[0], clock.now());
  ca = authority.cert;
  const quiet = () => {};
  link = await createLink({
    host: '0.0.0.0',
    port: 0,
    serving: await issue(authority, ['link.test'], clock.now()),
    review: tokenReview(kube),
    podOf: (uid) => pods.get(uid),
    onChange: quiet,
    log: { debug: quiet, info: quiet, warn: quiet, error: quiet },
    counters: metrics.counters,
    clock,
  });
  link.lead(1);
});

after(async () => {
  await link?.close();
  for (const name of namespaces) await kube?.remove(`/api/v1/namespaces/${name}`);
  await kube?.close();
});

test('a pod gets only its assigned revision, whichever files it requests', async () => {
  const revisions = namespaces.flatMap((namespace) =>
    POLICIES.flatMap((policy) => ['r1', 'r2'].map((name) => aRevision(namespace, policy, name))),
  );
  const pods = await Promise.all(
    namespaces.flatMap((namespace) =>
      POLICIES.map(async (policy) => ({ policy, ...(await aTargetPod(namespace, policy)) })),
    ),
  );
  for (const { pod, token, policy } of pods) {
    const received: string[] = [];
    const own = revisions.filter((it) => it.namespace === pod.namespace && it.policy === policy);
    for (const assigned of own) {
      link.assign(pod.uid, assigned.assignment, () => Buffer.from(assigned.text));
      for (const wanted of revisions) {
        clock.turn(1_000);
        const sidecar = aSidecar(dial(token));
        await sidecar.opened;
        sidecar.say(aHello());
        const assign = await sidecar.assigned();
        const refusals = await readCounter('fleetreload_link_ended_total', 'not_its_file');
        sidecar.say({ type: 'want', epoch: assign.epoch, files: wanted.files });
        // A request names only a file. If its own policy has a file of that name, the pod gets its
        // assigned content.
        const answer = await Promise.race([sidecar.next(), sidecar.closed]);
        if (wanted.policy === policy) received.push((answer as Buffer).toString());
        else {
          assert.deepEqual(answer, {
            code: 1008,
            says: 'wanted a file that is not in its assignment',
          });
          assert.equal(
            await readCounter('fleetreload_link_ended_total', 'not_its_file'),
            refusals + 1,
          );
        }
        assert.equal(assign.content, assigned.assignment.content);
        sidecar.stream.close();
        await sidecar.closed;
        assert.deepEqual(sidecar.unread, []);
      }
    }
    // Two revisions in each namespace have the file name of the pod's own policy.
    const answersPerAssignment = namespaces.length * 2;
    assert.deepEqual(
      received,
      own.flatMap(({ text }) => Array.from({ length: answersPerAssignment }, () => text)),
      `${policy} of ${pod.namespace}`,
    );
  }
});

/**
 * Each row: the token's flaw, how to make such a token, the expected response, and the metric's
 * reason.
 */
const REFUSED: readonly (readonly [
  what: string,
  token: (target: TargetPod) => Promise<string> | string,
  answer: RegExp,
  reason: string,
])[] = [
  [
    'has expired',
    ({ token }) => resigned(token, (claims) => ({ ...claims, ...expiredClaims(61) })),
    /^401 the token is not valid/,
    'invalid_token',
  ],
  [
    'is for another audience',
    ({ pod }) => tokenOfPod(kube, pod, 'other.dev'),
    /^401 the token is not valid/,
    'invalid_token',
  ],
  [
    'is for the API server',
    ({ pod }) => tokenOfPod(kube, pod, 'https://kubernetes.default.svc'),
    /^401 the token/,
    'invalid_token',
  ],
  ['is unsigned', ({ token }) => unsigned(token), /^401 the token is not valid/, 'invalid_token'],
  [
    'claims the uid of another pod',
    async ({ token }) => withPodUid(token, (await aTargetPod()).pod.uid),
    /^401 the token/,
    'invalid_token',
  ],
  [
    'is bound to nothing',
    ({ pod }) => tokenOf(kube, pod.namespace, null),
    /^403 the token is not bound to a pod/,
    'not_a_pod',
  ],
  [
    'is bound to a Secret',
    ({ pod }) => boundToSecret(pod.namespace),
    /^403 the token is not bound to a pod/,
    'not_a_pod',
  ],
  [
    'is bound to a node',
    ({ pod }) => boundToNode(pod.namespace),
    /^403 the token is not bound to a pod/,
    'not_a_pod',
  ],
  [
    'belongs to a pod that was deleted',
    ({ pod, token }) => removePod(kube, pod).then(() => token),
    /^401 the token/,
    'invalid_token',
  ],
  [
    'belongs to a pod that we do not see',
    ({ pod, token }) => (pods.delete(pod.uid), token),
    /^503 the pod is not known here yet/,
    'unknown_pod',
  ],
  [
    'is 64 KiB long',
    () => 'x'.repeat(64 * 1024),
    /^401 no bearer token, or one that is too long/,
    'no_token',
  ],
  ['is not there', () => '', /^401 no bearer token/, 'no_token'],
];
for (const [what, make, answer, reason] of REFUSED)
  test(`a token that ${what} is refused, and counted as ${reason}`, async () => {
    const token = await make(await aTargetPod());
    const before = await readCounter('fleetreload_link_refused_total', reason);
    assert.match(await refusal(dial(token)), answer);
    assert.equal(await readCounter('fleetreload_link_refused_total', reason), before + 1);
  });

test('a token that is replayed from elsewhere while its pod is connected is refused and counted, and the pod keeps its stream', async () => {
  const { token } = await aTargetPod();
  const sidecar = aSidecar(dial(token));
  await sidecar.opened;
  const before = await readCounter('fleetreload_link_refused_total', 'replayed');
  assert.match(
    await refusal(dial(token, { localAddress: OTHER_IP })),
    /^403 the pod is already connected from another address/,
  );
  assert.equal(await readCounter('fleetreload_link_refused_total', 'replayed'), before + 1);
  assert.equal(sidecar.stream.readyState, sidecar.stream.OPEN);
});

test("a deleted pod's token is refused even if a new pod has the same name", async () => {
  const { pod, token } = await aTargetPod();
  await removePod(kube, pod);
  const next = await makePod(kube, pod.namespace, pod.name);
  pods.delete(pod.uid);
  pods.set(next.uid, { ...next, managed: true, ip: POD_IP });
  assert.match(await refusal(dial(token)), /^401 /);
  assert.equal(link.report(next.uid), undefined);
});

test("the API server's public keys save the review of a second pod, and not that of a forged token", async () => {
  const [first, second] = await Promise.all([aTargetPod(), aTargetPod()]);
  const keys = await keysReader(kube)();
  const reviewed: string[] = [];
  const check = withSignatureCheck({
    review: (token) => (reviewed.push(token), tokenReview(kube)(token)),
    readKeys: () => Promise.resolve(keys),
    isAlive: (uid) => pods.has(uid),
    clock: Date,
  });
  await check(first.token);
  await setImmediate();
  assert.deepEqual(await check(second.token), await tokenReview(kube)(second.token));
  const forged = second.token.replace(/[^.]+$/, first.token.split('.')[2] ?? '');
  assert.deepEqual(await check(forged), { kind: 'refused', reason: 'invalid_token' });
  assert.deepEqual(reviewed, [first.token, forged]);
});

type TargetPod = { readonly pod: BoundPod; readonly token: string };

async function aTargetPod(namespace = namespaces[0], policy = 'web'): Promise<TargetPod> {
  const pod = await makePod(kube, namespace, `${policy}-${randomBytes(3).toString('hex')}`);
  pods.set(pod.uid, { ...pod, managed: true, ip: POD_IP });
  return { pod, token: await tokenOfPod(kube, pod) };
}

/** A revision with one source, which is named after the policy. */
function aRevision(namespace: string, policy: string, name: string) {
  const text = `${namespace} ${policy} ${name} ${randomBytes(8).toString('hex')}`;
  const source: SourcePath = `configmaps/${policy}`;
  const {
    type: _,
    epoch: __,
    ...assignment
  } = anAssignment({ [source]: { conf: text } }, { revision: name, attempt: `${name.slice(1)}.1` });
  return { namespace, policy, text, assignment, files: [{ source, key: 'conf' }] };
}

function dial(token: string, more: ClientOptions = {}): WebSocket {
  const tls = { ca, servername: 'link.test' };
  const headers = token === '' ? {} : { authorization: `Bearer ${token}` };
  return new WebSocket(`wss://${POD_IP}:${link.port}${LINK_PATH}`, SUBPROTOCOL, {
    ...tls,
    localAddress: POD_IP,
    headers,
    ...more,
  });
}

/** The counter's value for this reason. */
async function readCounter(metric: string, reason: string): Promise<number> {
  return Number(
    new RegExp(`^${metric}\\{reason="${reason}"\\} (\\d+)$`, 'm').exec(
      await metrics.registry.metrics(),
    )?.[1] ?? 0,
  );
}

/** Claims that expired this many seconds ago. The API server tolerates a minute of clock skew. */
function expiredClaims(seconds: number): object {
  const now = Math.floor(Date.now() / 1000);
  return { iat: now - 3600, nbf: now - 3600, exp: now - seconds };
}

function withPodUid(token: string, uid: string): string {
  return resigned(token, (claims) => {
    const { pod, ...kubernetes } = claims['kubernetes.io'] as { readonly pod: object };
    return { ...claims, 'kubernetes.io': { ...kubernetes, pod: { ...pod, uid } } };
  });
}

function unsigned(token: string): string {
  const [, body = ''] = token.split('.');
  return `${Buffer.from('{"alg":"none"}').toString('base64url')}.${body}.`;
}

async function boundToSecret(namespace: string): Promise<string> {
  const { metadata } = await kube.create<{
    readonly metadata: { readonly name: string; readonly uid: string };
  }>(`/api/v1/namespaces/${namespace}/secrets`, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { generateName: 'bound-' },
  });
  return tokenOf(kube, namespace, { kind: 'Secret', name: metadata.name, uid: metadata.uid });
}

async function boundToNode(namespace: string): Promise<string> {
  const { items } = await kube.list<{
    readonly metadata: { readonly name: string; readonly uid: string };
  }>('/api/v1/nodes');
  const [node] = items;
  assert.ok(node);
  return tokenOf(kube, namespace, {
    kind: 'Node',
    name: node.metadata.name,
    uid: node.metadata.uid,
  });
}
