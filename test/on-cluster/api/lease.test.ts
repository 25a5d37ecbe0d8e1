/** Leader election on a real API server. In `a leads 2`, the number is `leaseTransitions`. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { connect, type Kube, pathOf } from '../../../lib/kube/client.ts';
import { type Durations, type Election, elect, type Lease } from '../../../lib/kube/lease.ts';
import { createFaultProxy, type FaultProxy } from '../../support/fault-proxy.ts';
import { HANG_MS, until } from '../../support/until.ts';

const NAMESPACE = `lease-${process.pid}`;
const SHORT: Durations = { leaseMs: 3_000, renewDeadlineMs: 2_000, retryMs: 200 };
/** This Lease outlasts the test, so a new holder proves that it was handed over. */
const LONG: Durations = { leaseMs: 600_000, renewDeadlineMs: 400_000, retryMs: 200 };
const pathOfLease = (name: string) =>
  pathOf(
    { apiVersion: 'coordination.k8s.io/v1', plural: 'leases' },
    { namespace: NAMESPACE, name },
  );

let kube: Kube;
let proxiedKube: Kube;
let proxy: FaultProxy;
before(async () => {
  kube = await connect({ version: 'test', timeoutMs: HANG_MS });
  const { hostname, port } = new URL(kube.server);
  proxy = await createFaultProxy({ host: hostname, port: Number(port) });
  proxiedKube = await connect({
    version: 'test',
    server: `https://127.0.0.1:${proxy.port}`,
    timeoutMs: HANG_MS,
  });
  await kube.create('/api/v1/namespaces', { metadata: { name: NAMESPACE } });
});
after(async () => {
  await kube.remove(`/api/v1/namespaces/${NAMESPACE}`);
  await Promise.all([kube.close(), proxiedKube.close()]);
  await proxy.close();
});

test('a leader with a stalled connection steps down before the next one takes over with a higher number', async () => {
  const events: string[] = [];
  // The stall begins with the leadership, so the short Lease cannot run out for any other reason.
  const first = startCandidate('stalled', 'a', SHORT, {
    kube: proxiedKube,
    events,
    onLead: proxy.stall,
  });
  await until('the first one has led', () => events.length > 0);
  // The number is above 1 if a write of the Lease was answered too late.
  const transitions = Number(events[0]?.split(' ').at(-1));
  // The second one waits for the duration that the first one wrote into the Lease.
  const second = startCandidate('stalled', 'b', LONG, { events });
  await second.leads(transitions + 1);
  assert.deepEqual(events, [`a leads ${transitions}`, 'a lost', `b leads ${transitions + 1}`]);
  assert.deepEqual([first.election.isLeading(), second.election.isLeading()], [false, true]);
  proxy.resume();
  await until(
    'the first one sees the second',
    () => first.election.holder() === second.election.identity,
  );
  await Promise.all([first.stop(), second.stop()]);
});

test('a leader that is stopped hands over at once, after its work has ended', async () => {
  const events: string[] = [];
  const first = startCandidate('released', 'a', LONG, { events });
  await first.leads(1);
  const second = startCandidate('released', 'b', LONG, { events });
  await until(
    'the second one sees the first',
    () => second.election.holder() === first.election.identity,
  );
  await first.stop();
  await second.leads(2);
  assert.deepEqual(events, ['a leads 1', 'a lost', 'a ended its work', 'b leads 2']);
  await second.stop();
  assert.equal((await read('released')).holderIdentity, undefined);
});

test('a restarted process in the same pod has a new holder identity', async () => {
  const first = startCandidate('again', 'a', LONG);
  await first.leads(1);
  await first.stop();
  const second = startCandidate('again', 'a', LONG);
  await second.leads(2);
  assert.notEqual(first.election.identity, second.election.identity);
  await second.stop();
});

test('leaseTransitions is raised by compare-and-swap, and never lowered', async () => {
  const first = startCandidate('raised', 'a', LONG);
  await first.leads(1);
  const [a, b] = await Promise.all([first.election.raise(41), first.election.raise(7)]);
  assert.deepEqual([a, b, (await read('raised')).leaseTransitions], [41, 41, 41]);
  await first.stop();
  await assert.rejects(first.election.raise(50), /only the leader/);
  const second = startCandidate('raised', 'b', LONG);
  await second.leads(42);
  await second.stop();
});

test('a Lease that somebody annotates or deletes stays with its leader and keeps its number', async () => {
  const first = startCandidate('meddled', 'a', LONG);
  await first.leads(1);
  await first.election.raise(5);
  await kube.patch(
    pathOfLease('meddled'),
    { metadata: { annotations: { note: 'hello' } } },
    'merge',
  );
  const seen = (await read('meddled')).renewTime;
  await until(
    'it is renewed after the annotation',
    async () => (await read('meddled')).renewTime !== seen,
  );
  await kube.remove(pathOfLease('meddled'));
  await until(
    'it is made again',
    async () => (await kube.get<Lease>(pathOfLease('meddled')))?.spec?.leaseTransitions === 5,
  );
  assert.deepEqual(
    [first.election.isLeading(), (await read('meddled')).holderIdentity],
    [true, first.election.identity],
  );
  await first.stop();
});

test('a leader steps down when its Lease is forcibly given to another holder', async () => {
  const events: string[] = [];
  const first = startCandidate('stolen', 'a', LONG, { events });
  await first.leads(1);
  await kube.patch(
    pathOfLease('stolen'),
    { spec: { holderIdentity: 'thief', leaseTransitions: 9 } },
    'merge',
  );
  await until('it knows', () => !first.election.isLeading());
  await until('it sees the thief', () => first.election.holder() === 'thief');
  assert.deepEqual(events.slice(0, 2), ['a leads 1', 'a lost']);
  await first.stop();
  assert.equal((await read('stolen')).holderIdentity, 'thief');
});

async function read(name: string): Promise<NonNullable<Lease['spec']>> {
  return (await kube.get<Lease>(pathOfLease(name)))?.spec ?? {};
}

function startCandidate(
  name: string,
  identity: string,
  durations: Durations,
  given: { kube?: Kube; events?: string[]; onLead?: () => void } = {},
) {
  const stopping = new AbortController();
  const { events = [] } = given;
  const silent = () => {};
  const election: Election = elect({
    kube: given.kube ?? kube,
    namespace: NAMESPACE,
    name,
    identity,
    durations,
    onLead: (transitions, signal) => {
      given.onLead?.();
      events.push(`${identity} leads ${transitions}`);
      signal.addEventListener('abort', () => events.push(`${identity} lost`), { once: true });
    },
    onLost: async () => {
      if (!stopping.signal.aborted) return;
      await read(name);
      events.push(`${identity} ended its work`);
    },
    signal: stopping.signal,
    log: { debug: silent, info: silent, warn: silent, error: silent },
  });
  return {
    election,
    leads: (transitions: number) =>
      until(`${identity} leads ${transitions}`, () =>
        events.includes(`${identity} leads ${transitions}`),
      ),
    stop: async () => {
      stopping.abort();
      await election.ended;
    },
  };
}
