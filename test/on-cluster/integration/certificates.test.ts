/**
 * Rotates certificates while real sidecars get assignments and their streams are reset. On the
 * test's clock, a certificate lasts one minute and the CA lasts 36.
 */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { connect as dial } from 'node:tls';
import { connect } from '../../../lib/kube/client.ts';
import { keepAuthority } from '../../../lib/pki/authority.ts';
import { certificatesIn, keepServing } from '../../../lib/pki/certificates.ts';
import { turnedClock } from '../../../lib/process/testing/turned-clock.ts';
import { claimsOf } from '../../../operator/link/authenticate.ts';
import { createLink } from '../../../operator/link/link.ts';
import {
  aPod as aKnownPod,
  anAssignment,
  managed,
  tokenOf,
} from '../../../operator/link/testing/a-link.ts';
import { NO_COUNTERS } from '../../../operator/link/testing/no-counters.ts';
import { HUP } from '../../../sidecar/testing/operator-double.ts';
import { aPod } from '../../../sidecar/testing/pod.ts';
import { createFaultProxy } from '../../support/fault-proxy.ts';
import { until } from '../../support/until.ts';

const MINUTE = 60_000;
/**
 * TLS uses the real clock. Certificates are backdated by an hour, so the test's clock must advance
 * less than that.
 */
const CA_LIFE_MS = 36 * MINUTE;
const CERTIFICATE_LIFE_MS = MINUTE;
const REFRESH_MS = CERTIFICATE_LIFE_MS / 12;
/** Longer than the renewal interval, so each round sees a new certificate. */
const ROUND_MS = 9 * REFRESH_MS;
const ROUNDS_PER_RESET = 12;

test('certificates and their CA rotate under load: none is served expired, and each assignment is acked and reloaded once', async (t) => {
  const operator = await anOperator(t);
  const { clock } = operator;
  const pods = await Promise.all(['1', '2', '3'].map((uid) => aTargetPod(t, uid, operator)));
  const rounds: { readonly bundle: string; readonly fingerprint: string }[] = [];

  for (const end = clock.now() + CA_LIFE_MS + MINUTE; clock.now() < end; ) {
    const revision = `r${rounds.length + 1}`;
    for (const pod of pods) pod.assign(revision);
    // Advance the clock while the sidecars are applying the revision.
    for (let turned = 0; turned < ROUND_MS; turned += REFRESH_MS) await operator.turn(REFRESH_MS);
    const bundle = operator.bundle();
    // Keep the streams open while the next CA is announced but not yet signing: pods must learn of
    // it without reconnecting.
    const isNextCaAnnounced =
      certificatesIn(bundle).length === 2 && bundle.startsWith(rounds[0]?.bundle ?? '');
    const isResetDue = bundle !== rounds.at(-1)?.bundle || rounds.length % ROUNDS_PER_RESET === 0;
    if (!isNextCaAnnounced && isResetDue) operator.resetStreams();
    const { expiresAt, fingerprint } = await certificateAt(operator.port, bundle);
    assert.ok(
      expiresAt > clock.now(),
      `who dials in the round of ${revision} meets what has expired`,
    );
    rounds.push({ bundle, fingerprint });
    await until(
      `all have acked ${revision}`,
      () => pods.every(({ acked }) => acked().at(-1) === revision),
      30_000,
    );
  }

  const all = ['r0', ...rounds.map((_, n) => `r${n + 1}`)];
  for (const { acked, loaded } of pods)
    assert.deepEqual({ acked: acked(), loaded: loaded() }, { acked: all, loaded: all });
  assert.equal(
    new Set(rounds.map(({ fingerprint }) => fingerprint)).size,
    rounds.length,
    'each round meets another certificate',
  );
  const bundles = [...new Set(rounds.map(({ bundle }) => bundle))].map(certificatesIn);
  const old = bundles[0]?.[0] ?? '';
  const next = bundles[2]?.[0] ?? '';
  assert.notEqual(next, old);
  assert.deepEqual(
    bundles,
    [[old], [old, next], [next, old], [next]],
    'told of the next, signed by it, and rid of the old one',
  );
  t.diagnostic(
    `${all.length} assignments to each of ${pods.length}, ${rounds.length} certificates, ${operator.dials()} dials`,
  );
});

/**
 * Starts the operator's link and certificate rotation, with the CA stored in the API server. The
 * rotation uses the test's clock. The link uses the real clock, as the sidecars do.
 */
async function anOperator(t: TestContext) {
  const kube = await connect({ version: 'test' });
  const namespace = `certificates-${randomBytes(4).toString('hex')}`;
  await kube.create('/api/v1/namespaces', {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: namespace },
  });
  const clock = turnedClock(Date.now());
  const acked = new Map<string, string[]>();
  const ca = await keepServing({
    authority: (publishedSince) =>
      keepAuthority(kube, namespace, clock.now(), {
        publishedSince,
        lifeMs: CA_LIFE_MS,
      }),
    dnsNames: ['localhost'],
    clock,
    log: SILENT,
    lifeMs: CERTIFICATE_LIFE_MS,
    onServing: (serving) => link.serve(serving),
    onBundle: (bundle) => link.trust(bundle),
  });
  const link = await createLink({
    counters: NO_COUNTERS,
    host: '127.0.0.1',
    port: 0,
    serving: ca.serving,
    review: async (token) => ({ kind: 'pod', pod: aKnownPod(claimsOf(token)?.podUid ?? '') }),
    podOf: (uid) => managed(aKnownPod(uid)),
    onChange: () => {},
    onAck: ({ uid }, { revision }) => void acked.set(uid, [...(acked.get(uid) ?? []), revision]),
    log: SILENT,
  });
  link.lead(1);
  link.trust(ca.trusted.bundle);
  const proxy = await createFaultProxy({ host: '127.0.0.1', port: link.port });
  t.after(async () => {
    ca.stop();
    await proxy.close();
    await link.close();
    await kube.remove(`/api/v1/namespaces/${namespace}`);
    await kube.close();
  });
  return {
    clock,
    link,
    port: link.port,
    address: `localhost:${proxy.port}`,
    bundle: () => ca.trusted.bundle,
    acked: (uid: string) => acked.get(uid) ?? [],
    dials: proxy.made,
    resetStreams: proxy.reset,
    /** Advances the clock, and waits for the certificate refresh. */
    turn: async (ms: number) => {
      clock.turn(ms);
      await ca.refresh();
    },
  };
}

/** A pod whose mounted CA is never updated, so it can learn the next CA only from its stream. */
async function aTargetPod(
  t: TestContext,
  uid: string,
  { link, address, bundle, acked }: Awaited<ReturnType<typeof anOperator>>,
) {
  const pod = await aPod();
  t.after(() => pod.close());
  writeFileSync(join(pod.root, 'ca/ca.crt'), bundle());
  writeFileSync(join(pod.root, 'token/token'), tokenOf(uid));
  const assign = (revision: string) => {
    const bytes = Buffer.from(`${revision}\n`);
    const given = { attempt: `${revision.slice(1)}.1`, handle: { ...HUP, process: pod.appName } };
    link.assign(uid, anAssignment(revision, { 'app.conf': bytes }, given), () => bytes);
  };
  assign('r0');
  const sidecar = await pod.start({ FLEETRELOAD_OPERATOR: address });
  await until('it has booted', () => acked(uid).length === 1);
  assert.equal((await sidecar.startup()).status, 200);
  const app = await pod.startApp();
  return { assign, loaded: () => app.told(), acked: () => acked(uid) };
}

/** Connects with the pods' trust bundle, and returns the served certificate. */
async function certificateAt(
  port: number,
  ca: string,
): Promise<{ readonly expiresAt: number; readonly fingerprint: string }> {
  const socket = dial({ host: '127.0.0.1', port, ca, servername: 'localhost' });
  await once(socket, 'secureConnect');
  const { valid_to: expiresAt, fingerprint256: fingerprint } = socket.getPeerCertificate();
  socket.destroy();
  return { expiresAt: Date.parse(expiresAt), fingerprint };
}

const SILENT = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };
