/**
 * A former leader that has not noticed the loss of its Lease talks to a real sidecar that already
 * knows the new leader.
 *
 * An epoch is `[transitions of the Lease, sequence]`. `app.told()` lists the configs that the app
 * has loaded.
 */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { issue, makeAuthority } from '../../../lib/pki/certificates.ts';
import type { Assign, Handle } from '../../../lib/protocol/protocol.ts';
import { createLink, type Link } from '../../../operator/link/link.ts';
import {
  aPod as aKnownPod,
  anAssignment,
  managed,
  tokenOf,
} from '../../../operator/link/testing/a-link.ts';
import { createMetrics } from '../../../operator/report/metrics/registry.ts';
import { anAssignment as aFrame } from '../../../sidecar/testing/operator-double.ts';
import { aPod, type Pod } from '../../../sidecar/testing/pod.ts';
import { createFaultProxy } from '../../support/fault-proxy.ts';
import { HANG_MS, until } from '../../support/until.ts';

const UID = '1';

test('the sidecar refuses an assignment with a stale epoch, reports the newer one, and changes nothing', async (t) => {
  const pod = await aPod();
  t.after(() => pod.close());
  const { operator } = pod;
  const assignAndAwaitAck = (text: string, more: Partial<Assign>) => {
    const bytes = { 'configmaps/web': { 'app.conf': `${text}\n` } };
    operator.assign(
      aFrame(bytes, { handle: signalHandle(pod), timeoutMs: HANG_MS, ...more }),
      bytes,
    );
    return operator.next('ack');
  };
  const sidecar = await pod.start();
  await operator.next('hello');
  await assignAndAwaitAck('one', { epoch: [7, 1], attempt: '1.1' });
  assert.equal((await sidecar.startup()).status, 200);
  const app = await pod.startApp();

  for (const epoch of [
    [6, 99],
    [7, 0],
  ] as const) {
    const { outcome, running } = await assignAndAwaitAck('late', { epoch, attempt: '2.1' });
    assert.ok(outcome.kind === 'refused');
    assert.deepEqual(outcome.seen, [7, 1]);
    assert.equal(
      outcome.message,
      `epoch ${epoch.join('.')} is lower than 7.1, which this pod has seen: the assignment is from a former leader`,
    );
    assert.equal(running, aFrame({ 'configmaps/web': { 'app.conf': 'one\n' } }).content);
  }
  const { outcome } = await assignAndAwaitAck('two', { epoch: [7, 2], attempt: '2.1' });
  assert.equal(outcome.kind, 'applied');
  assert.deepEqual(app.told(), ['one', 'two']);
});

test('a former leader sends nothing to a pod that knows a newer epoch, counts the conflict, and resumes once its own epoch is higher', async (t) => {
  const pod = await aPod();
  const authority = await makeAuthority(Date.now());
  const [old, next] = [await aLeader(t, authority, 5), await aLeader(t, authority, 6)];
  const proxyTarget = { host: '127.0.0.1', port: next.link.port };
  const proxy = await createFaultProxy(proxyTarget);
  t.after(async () => {
    await pod.close();
    await proxy.close();
  });
  writeFileSync(join(pod.root, 'ca/ca.crt'), authority.cert);
  writeFileSync(join(pod.root, 'token/token'), tokenOf(UID));
  assign(next.link, pod, 'one');
  const sidecar = await pod.start({ FLEETRELOAD_OPERATOR: `localhost:${proxy.port}` });
  await until('it has booted', () => next.link.report(UID)?.running?.revision === 'one');
  assert.equal((await sidecar.startup()).status, 200);
  const app = await pod.startApp();

  assign(old.link, pod, 'late');
  proxyTarget.port = old.link.port;
  proxy.reset();
  await until(
    'the previous leader has received the report',
    () => old.link.report(UID)?.running?.revision === 'one',
  );
  assert.deepEqual(old.link.outrankedBy(), [6, 1]);
  assert.match(
    await old.metrics.registry.metrics(),
    /^fleetreload_link_outranked_total\{by="hello"\} 1$/m,
  );
  assert.deepEqual([old.link.report(UID)?.asked, app.told()], [null, ['one']]);

  old.link.lead(7);
  await until('it runs what it is asked', () => old.link.report(UID)?.running?.revision === 'late');
  assert.deepEqual(app.told(), ['one', 'late']);
});

/** Each leader has its own link and metrics, and so its own view of the pod. */
async function aLeader(
  t: TestContext,
  authority: Awaited<ReturnType<typeof makeAuthority>>,
  transitions: number,
) {
  const known = aKnownPod(UID);
  const silent = () => {};
  const metrics = createMetrics();
  const link = await createLink({
    host: '127.0.0.1',
    port: 0,
    serving: await issue(authority, ['localhost'], Date.now()),
    review: async () => ({ kind: 'pod', pod: known }),
    podOf: () => managed(known),
    onChange: silent,
    log: { debug: silent, info: silent, warn: silent, error: silent },
    counters: metrics.counters,
  });
  link.lead(transitions);
  t.after(() => link.close());
  return { link, metrics };
}

function assign(link: Link, pod: Pod, text: string): void {
  const bytes = Buffer.from(`${text}\n`);
  const given = { attempt: `${text}.1`, handle: signalHandle(pod), timeoutMs: HANG_MS };
  link.assign(UID, anAssignment(text, { 'app.conf': bytes }, given), () => bytes);
}

function signalHandle({ appName }: Pod): Handle {
  return {
    kind: 'signal',
    signal: 'SIGHUP',
    process: appName,
    container: null,
    verify: { kind: 'workers' },
  };
}
