import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { CallOptions } from '../../lib/kube/client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { encryptLog } from '../../lib/policy/encrypted-log.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import { aPolicy, healthy } from '../testing/objects.ts';
import type { Cluster } from './cluster.ts';
import { readFailure } from './failure.ts';

const STARTED_AT = Date.parse('2026-11-02T10:44:00Z');
const REVISION = '9c01d2e4b6a83f2a';
const MESSAGE =
  'web-1 refused 9c01d2e4: container app ended during the command; kubectl logs -n shop web-1 -c app --previous may say why';

type Given = {
  /** Answers the user's request for the pod's Secret. */
  readonly secret?: (() => Promise<object>) | null;
  readonly options?: object;
  /** Replaces methods of the client. Without it, the operator has kept no log. */
  readonly client?: object;
};

/** The kubelet has restarted the app, which is Ready again. */
function explainCrash(exitedAfterMs: number, { secret = null, options = {}, client }: Given = {}) {
  const failure = { reason: 'PodRefused', revision: REVISION };
  const failureTime = new Date(STARTED_AT + 1000).toISOString();
  const status = {
    phase: 'Degraded',
    rollout: 7,
    outcome: 'RolledBack',
    startTime: new Date(STARTED_AT).toISOString(),
    stableRevision: '3f2a9c01d2e4b6a8',
    sourceRevision: REVISION,
    reasons: [{ ...failure, text: MESSAGE, clauses: [{ kind: 'Plain' }, { kind: 'Log' }] }],
    quarantined: [{ ...failure, rollout: 7, message: MESSAGE, failureTime }],
    memory: { progress: { podFailures: [{ pod: 'web-1', message: MESSAGE }] } },
  };
  const lastExit = { at: STARTED_AT + exitedAfterMs, code: 2 };
  const containers = [{ name: 'app', ready: true, starts: [], endedAt: null, lastExit }];
  const pod = { name: 'web-1', namespace: 'shop', readySince: 1, unreadySince: null, containers };
  const kube = {
    get: async (path: string) => (path.endsWith('/secrets/db') ? await secret?.() : null),
    watch: async (_: string, { query }: CallOptions) =>
      Readable.from([query?.['previous'] ? 'fatal: no workers' : 'config loaded']),
  };
  return readFailure(
    { kube: { ...kube, ...client }, namespace: 'shop' } as unknown as Cluster,
    { ...aPolicy(healthy), status } as unknown as ReloadPolicy,
    [{ ...pod, refersTo: secret ? ['Secret/db'] : [] } as unknown as Pod],
    options,
  );
}

test('an app that crashed in its reload shows its last words and its exit code', async () => {
  const { why, details } = await explainCrash(1000);
  assert.equal(why, 'the app logged: fatal: no workers');
  assert.ok(details.includes('Container app exited with code 2.'), details.join());
});

test('an exit before or long after the rollout does not explain its failure', async () => {
  for (const exitedAfterMs of [-60_000, 600_000]) {
    const { log, details } = await explainCrash(exitedAfterMs);
    assert.deepEqual([log, details.filter((it) => it.includes('exited'))], [null, []]);
  }
});

test("a log that is read from a pod hides the pod's Secret", async () => {
  const metadata = { labels: { 'fleetreload.dev/copy': 'revision' } };
  const secret = async () => ({ metadata, data: { password: btoa('workers') } });
  const explanation = await explainCrash(1000, { secret });
  assert.equal(explanation.why, 'the app logged: fatal: no ***');
  assert.doesNotMatch(JSON.stringify(explanation), /workers/);
});

test('a user who may not read the Secret gets the log only on request', async () => {
  const secret = () => Promise.reject(new Error('forbidden'));
  const unasked = await explainCrash(1000, { secret });
  assert.doesNotMatch(JSON.stringify(unasked), /workers/);
  assert.match(unasked.details.join(), /kubectl reload get web -n shop --show-log/);
  const asked = await explainCrash(1000, { secret, options: { isLogRequested: true } });
  assert.equal(asked.why, 'the app logged: fatal: no workers');
});

/** A client for a cluster in which the operator has kept the failed pod's log. */
async function keepLog(line: string, isMasked: boolean) {
  let key = '';
  const create = async (_: string, { spec }: { readonly spec: { readonly key: string } }) => {
    ({ key } = spec);
    return { metadata: { name: 'key', resourceVersion: '1' } };
  };
  const metadata = { namespace: 'shop', name: 'web-7', uid: 'r' };
  const kept = { pod: 'web-1', container: 'app', lines: [line], isMasked };
  const log = await encryptLog({ create } as never, metadata, kept);
  const denial = new KubeError(`the key is ${key}`, { status: 403, reason: 'Forbidden' });
  return {
    get: async (path: string) =>
      path.endsWith('/reloads/web-7') ? { metadata, spec: {}, status: { log } } : null,
    replace: () => Promise.reject(denial),
  };
}

test('the page gets a kept log unasked only if the operator has hidden all Secrets', async () => {
  const read = async (line: string, isMasked: boolean, isLogRequested = false) => {
    const options = { isOnPage: true, isLogRequested };
    return await explainCrash(1000, { client: await keepLog(line, isMasked), options });
  };
  assert.deepEqual((await read('fatal: ***', true)).log?.lines, ['fatal: ***']);
  const unasked = await read('fatal: hunter2', false);
  assert.doesNotMatch(JSON.stringify(unasked), /hunter2/);
  assert.equal(unasked.isLogWithheld, true);
  assert.deepEqual((await read('fatal: hunter2', false, true)).log?.lines, ['fatal: hunter2']);
});
