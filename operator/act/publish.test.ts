import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicySpec } from '../../crds/reload-policy.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import type { Observed } from '../observe/observe.ts';
import { appOf, publish } from './publish.ts';
import type { Progress } from '../../lib/model/situation.ts';
import type { RevisionContent } from '../../lib/sources/content.ts';
import { contentOf } from '../../lib/sources/testing/a-store.ts';
import type { ActContext } from './act-context.ts';

const pod = (id: string | null) =>
  ({ containers: [{ name: 'nginx', id, ready: id !== null, starts: [] }] }) as unknown as Pod;
const policy = (container: string) =>
  ({
    handle: { signal: { signal: 'SIGHUP', process: 'nginx', container } },
  }) as unknown as ReloadPolicySpec;

test('an app whose container does not run starts on its files; one that no container has is a mistake, and is told to be refused', () => {
  assert.deepEqual(appOf(pod('abc'), policy('nginx')), { containerId: 'abc', appRuns: true });
  assert.deepEqual(appOf(pod(null), policy('nginx')), { containerId: null, appRuns: false });
  assert.deepEqual(appOf(pod('abc'), policy('ngnix')), { containerId: null, appRuns: true });
});

test('the app may be a native sidecar of the user’s own', () => {
  const proxied = {
    ...pod('abc'),
    nativeSidecars: [{ name: 'proxy', ready: true, id: 'def', starts: [], endedAt: null }],
  };
  assert.deepEqual(appOf(proxied, policy('proxy')), { containerId: 'def', appRuns: true });
});

test('the candidate’s bytes go out with it; who goes back has them, and who is gone or not ours any more is told nothing', async () => {
  const [stable, candidate] = [contentOf('one'), contentOf('two')];
  const seen = ['forward', 'back', 'gone', 'another', 'unclaimed'].map((uid) => named(uid));
  const now = [
    named('forward'),
    named('back'),
    { ...named('new'), name: 'web-another' },
    named('unclaimed', 'api'),
  ];
  const { said, context } = aContext(now, () => true);
  await publish(
    seenAs(seen, [stable, candidate]),
    {
      assignments: seen.map(({ uid, name }) => ({
        uid,
        pod: name,
        revision: uid === 'back' ? stable.name : candidate.name,
        attempt: '2.1',
      })),
      progress: { candidate: candidate.name } as Progress,
    },
    context,
  );
  assert.deepEqual(said, ['forward: 1 enclosed', 'back: 0 enclosed']);
});

test('a leader that loses its Lease between two portions tells nobody the second one', async () => {
  const large = contentOf('x'.repeat(16 * 1024));
  const all = Array.from({ length: 2_000 }, (_, i) => named(`${i}`));
  const { said, context } = aContext(all, () => false);
  await publish(
    seenAs(all, [large]),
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
  assert.ok(said.length > 0 && said.length < 1_000, `${said.length} were told`);
});

function named(uid: string, app = 'web'): Pod {
  return { ...pod('abc'), uid, namespace: 'shop', name: `web-${uid}`, labels: { app } };
}

/** As the reconcile saw them, all connected. */
function seenAs(pods: readonly Pod[], contents: readonly RevisionContent[]): Observed {
  const spec = {
    sources: [{ configMap: { name: 'web' } }],
    handle: { timeout: '20s', signal: { signal: 'SIGHUP', process: 'nginx' } },
  };
  const fleet = pods.map(({ uid }) => ({ uid, managed: true, link: { kind: 'connected' } }));
  return {
    policy: { spec },
    pods: new Map(pods.map((it) => [it.uid, it])),
    addresses: new Map(pods.map(({ uid }) => [uid, uid])),
    contents,
    situation: { pods: fleet },
  } as unknown as Observed;
}

/** As it is by now. */
function aContext(pods: readonly Pod[], isLeading: () => boolean) {
  const said: string[] = [];
  const byKey = new Map(pods.map((it) => [`shop/${it.name}`, it]));
  const assign = (uid: string, { enclosed = {} }: { enclosed?: object }) =>
    said.push(`${uid}: ${Object.keys(enclosed).length} enclosed`);
  const context = {
    link: { assign, withdraw: () => {} },
    lead: { isLeading },
    pods: { get: (key: string) => byKey.get(key) },
  };
  return { said, context: context as unknown as ActContext };
}
