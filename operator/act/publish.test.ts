/** Tests how assignments (the revision that each pod should run) are sent to the sidecars. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Progress } from '../../lib/model/situation.ts';
import type { RevisionContent } from '../../lib/sources/content.ts';
import { contentOf } from '../../lib/sources/testing/a-store.ts';
import { digestCommand } from '../../lib/workloads/pod-marks.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import type { Assignment } from '../link/roster.ts';
import type { Observed } from '../observe/observe.ts';
import type { ActContext } from './act-context.ts';
import { appOf, publish } from './publish.ts';

const pod = (id: string | null) =>
  ({ containers: [{ name: 'nginx', id, ready: id !== null, starts: [] }] }) as unknown as Pod;

test('appRuns is false for a stopped container, and true for an unknown container so that the sidecar reports the mistake', () => {
  assert.deepEqual(appOf(pod('abc'), 'nginx'), { containerId: 'abc', appRuns: true });
  assert.deepEqual(appOf(pod(null), 'nginx'), { containerId: null, appRuns: false });
  assert.deepEqual(appOf(pod('abc'), 'ngnix'), { containerId: null, appRuns: true });
});

test('the app may run as a native sidecar', () => {
  const proxied = {
    ...pod('abc'),
    nativeSidecars: [{ name: 'proxy', ready: true, id: 'def', starts: [], endedAt: null }],
  };
  assert.deepEqual(appOf(proxied, 'proxy'), { containerId: 'def', appRuns: true });
});

test('only the candidate is sent with its files; deleted and replaced pods get no assignment', async () => {
  const [stable, candidate] = [contentOf('one'), contentOf('two')];
  const observedPods = ['forward', 'back', 'gone', 'another', 'unclaimed'].map((uid) =>
    podWithUid(uid),
  );
  // Since the observation, `gone` was deleted, `another` was replaced by a pod of the same name,
  // and `unclaimed` got other labels. `forward` moves to the candidate, and `back` to stable.
  const currentPods = [
    podWithUid('forward'),
    podWithUid('back'),
    { ...podWithUid('new'), name: 'web-another' },
    podWithUid('unclaimed', 'api'),
  ];
  const { assigned, context } = aContext(currentPods, () => true);
  await publish(
    observedWith(observedPods, [stable, candidate]),
    {
      assignments: observedPods.map(({ uid, name }) => ({
        uid,
        pod: name,
        revision: uid === 'back' ? stable.name : candidate.name,
        attempt: '2.1',
      })),
      progress: { candidate: candidate.name } as Progress,
    },
    context,
  );
  assert.deepEqual(assigned, ['forward: 1 enclosed', 'back: 0 enclosed']);
});

test('a leader that loses its Lease between two batches does not send the second batch', async () => {
  const large = contentOf('x'.repeat(16 * 1024));
  const all = Array.from({ length: 2_000 }, (_, i) => podWithUid(`${i}`));
  const { assigned, context } = aContext(all, () => false);
  await publish(
    observedWith(all, [large]),
    {
      assignments: all.map(({ uid, name }) => ({
        uid,
        pod: name,
        revision: large.name,
        attempt: '2.1',
      })),
      progress: { candidate: large.name } as Progress,
    },
    context,
  );
  assert.ok(
    assigned.length > 0 && assigned.length < 1_000,
    `${assigned.length} pods got an assignment`,
  );
});

test('each pod gets its own attempt and the state of its own app', async () => {
  const content = contentOf('one');
  const rows = [
    ['2.1', 'a'],
    ['2.1', 'b'],
    ['2.1', null],
    ['2.2', null],
  ] as const;
  const pods = rows.map(([, id], i) => ({ ...podWithUid(`${i}`), ...pod(id) }));
  const assignments = rows.map(([attempt], i) => ({
    uid: `${i}`,
    pod: `web-${i}`,
    revision: content.name,
    attempt,
  }));
  const publishFor = async (container?: string) => {
    const { sent, context } = aContext(pods, () => true);
    await publish(
      observedWith(pods, [content], container),
      { assignments, progress: {} as Progress },
      context,
    );
    return sent;
  };
  assert.deepEqual(
    (await publishFor('nginx')).map((it) => [it.attempt, it.containerId]),
    rows,
  );
  assert.deepEqual(
    (await publishFor()).map((it) => it.appRuns),
    [true, true, false, false],
  );
  assert.deepEqual(
    (await publishFor()).map((it) => it.isYetToBeReady),
    [undefined, undefined, true, true],
  );
});

for (const [what, link, uids] of [
  ['is disconnected', 'away', ['a', 'b']],
  ['is left out of the plan', 'connected', ['a']],
  ['is left out, while a pod without a sidecar is in the plan', 'connected', ['a', 'bare']],
] as const)
  test(`a sidecar loses its assignment if it ${what}`, async () => {
    const content = contentOf('one');
    const pods = [podWithUid('a'), podWithUid('b')];
    const situation = { pods: [{ uid: 'b', ready: true, link: { kind: link } }] };
    const { assigned, withdrawn, context } = aContext(pods, () => true);
    await publish(
      { ...observedWith(pods, [content]), situation } as unknown as Observed,
      {
        assignments: uids.map((uid) => ({ uid, pod: uid, revision: content.name, attempt: '1.1' })),
        progress: { candidate: null } as Progress,
      },
      context,
    );
    assert.deepEqual({ assigned, withdrawn }, { assigned: ['a: 0 enclosed'], withdrawn: ['b'] });
  });

for (const [title, hasCheck, fields, kind] of [
  ['an edit is checked', true, {}, 'signal+check'],
  ['a pod without the check must refuse an edit', false, {}, 'signal+check'],
  ['a pod that catches up with stable is checked', true, { isStable: true }, 'signal+check'],
  ['a pod without the check can reach stable', false, { isStable: true }, 'signal'],
  ['a rollback is not checked', true, { isStable: true, attempt: '2.r1' }, 'signal'],
] as const)
  test(title, async () => {
    const { isStable, attempt } = { isStable: false, attempt: '2.1', ...fields };
    const content = contentOf('one');
    const check = { container: 'nginx', command: ['nginx', '-t'] };
    const commands = hasCheck ? [digestCommand({ ...check, field: 'handle.check' })] : [];
    const pods = [{ ...podWithUid('a'), commands }];
    const observed = observedWith(pods, [content]);
    Object.assign(observed.policy.spec.handle, { check });
    const { sent, context } = aContext(pods, () => true);
    const assignments = [{ uid: 'a', pod: 'a', revision: content.name, attempt }];
    const progress = { stable: isStable ? content.name : 'other' } as Progress;
    await publish(observed, { assignments, progress }, context);
    assert.equal(sent[0]?.handle.kind, kind);
  });

function podWithUid(uid: string, app = 'web'): Pod {
  return { ...pod('abc'), uid, namespace: 'shop', name: `web-${uid}`, labels: { app } };
}

/** The pods as the reconcile observed them, all connected. */
function observedWith(
  pods: readonly Pod[],
  contents: readonly RevisionContent[],
  container?: string,
): Observed {
  const spec = {
    sources: [{ configMap: { name: 'web' } }],
    handle: { timeout: '20s', signal: { signal: 'SIGHUP', process: 'nginx', container } },
    waves: [{ upTo: '100%', bake: '30s' }],
  };
  const allPods = pods.map(({ uid, containers }) => ({
    uid,
    managed: true,
    link: { kind: 'connected' },
    ready: containers.every(({ ready }) => ready),
    startedAt: [1],
  }));
  return {
    policy: { spec },
    pods: new Map(pods.map((it) => [it.uid, it])),
    addresses: new Map(pods.map(({ uid }) => [uid, uid])),
    contents,
    situation: { pods: allPods },
  } as unknown as Observed;
}

/** The current state of the cache, which may be newer than the observation. */
function aContext(pods: readonly Pod[], isLeading: () => boolean) {
  const assigned: string[] = [];
  const withdrawn: string[] = [];
  const byUid = new Map(pods.map((it) => [it.uid, it]));
  const sent: Assignment[] = [];
  const assign = (uid: string, assignment: Assignment) => {
    sent.push(assignment);
    assigned.push(`${uid}: ${Object.keys(assignment.enclosed ?? {}).length} enclosed`);
  };
  const context = {
    link: { assign, withdraw: (uid: string) => withdrawn.push(uid) },
    lead: { isLeading },
    podOf: (uid: string) => byUid.get(uid),
  };
  return { assigned, withdrawn, sent, context: context as unknown as ActContext };
}
