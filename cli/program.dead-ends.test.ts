/** Commands must not wait in silence, or for something that cannot happen, or give stale advice. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicyStatus } from '../crds/reload-policy-status.ts';
import type { Kube } from '../lib/kube/client.ts';
import { KubeError } from '../lib/kube/errors.ts';
import { createProgram } from './program.ts';
import { createScreen } from './show/screen.ts';
import type { Outcome } from './terminal/outcome.ts';
import { anAnswer, aPolicy, CANDIDATE, healthy, rolling, STABLE } from './testing/objects.ts';

const OFF = { 'fleetreload.dev/off': 'true' };
const SWITCHED_OFF: ReloadPolicyStatus = { reasons: [{ reason: 'SwitchedOff' }] };

type Setup = {
  /** Without a status, there is no policy. */
  readonly status?: ReloadPolicyStatus;
  readonly statusAfterWrite?: ReloadPolicyStatus;
  readonly namespace?: Record<string, string> | 'missing' | 'forbidden';
  readonly sourceVersion?: string;
};

async function run(line: string, setup: Setup) {
  const { status, statusAfterWrite = status, namespace = {}, sourceVersion = '1' } = setup;
  const writes: string[] = [];
  const spec = {
    handle: { restart: {} },
    gates: { http: [{ name: 'up', port: 80, path: '/up' }] },
  };
  const readPolicy = () =>
    status &&
    aPolicy(
      { observedGeneration: 1, ...(writes.length > 0 ? statusAfterWrite : status) },
      'web',
      spec,
    );
  const kube = {
    get: async (path: string) => {
      if (path.endsWith('/reloadpolicies/web')) return readPolicy() ?? null;
      if (path.includes('/reloadrequests/')) return anAnswer();
      if (path.endsWith('/web-config')) return { metadata: { resourceVersion: sourceVersion } };
      if (path !== '/api/v1/namespaces/shop' || namespace === 'missing') return null;
      if (namespace === 'forbidden')
        throw new KubeError('forbidden', { status: 403, reason: 'Forbidden' });
      return { metadata: { name: 'shop', labels: namespace } };
    },
    list: async (path: string) => ({
      metadata: {},
      items: path.endsWith('/reloadpolicies') ? [readPolicy() ?? []].flat() : [],
    }),
    create: async (path: string) => {
      if (path.endsWith('/reloadrequests')) writes.push(path);
      return { metadata: { name: 'request' } };
    },
    patch: async (path: string) => writes.push(path),
    close: async () => {},
  } as unknown as Kube;
  const outcomes: Outcome[] = [];
  const progress: string[] = [];
  await createProgram({
    open: async () => ({ namespace: 'shop', kube }),
    end: (it) => outcomes.push(it),
    progressScreen: { ...createScreen(), rows: null, write: (text) => void progress.push(text) },
  }).parseAsync(line.split(' '), { from: 'user' });
  const output = outcomes.map((it) => it.stdout + it.stderr.join('\n')).join('');
  return { writes, output, progress: progress.join(''), exitCode: outcomes.at(-1)?.exitCode };
}

const refusedEdit: ReloadPolicyStatus = {
  phase: 'Degraded',
  message: 'web-1 refused it; to see the edit, run kubectl reload diff web -n shop',
  stableRevision: STABLE,
  sourceRevision: CANDIDATE,
  observedSources: [{ kind: 'ConfigMap', name: 'web-config', resourceVersion: '1' }],
  quarantined: [
    { revision: CANDIDATE, failureTime: '2026-11-02T10:44:00Z', reason: 'PodRefused', message: '' },
  ],
};

for (const [line, status] of [
  ['pin web --timeout=0s', healthy],
  ['pin --all --timeout=0s', healthy],
  ['leave web --timeout=0s', healthy],
  ['promote web', rolling],
  ['undo web', rolling],
  ['retry web --reason=fixed', refusedEdit],
] as const)
  for (const [why, setup] of [
    ['the label says off', { status, namespace: OFF }],
    [
      'only the policy can be read',
      { status: { ...status, ...SWITCHED_OFF }, namespace: 'forbidden' },
    ],
  ] as const)
    test(`${line} writes nothing in a namespace that is off: ${why}`, async () => {
      const { writes, exitCode, output } = await run(line, setup);
      assert.deepEqual([exitCode, writes], [1, []]);
      assert.match(output, /^Fleet Reload is off in shop\. .*kubectl reload on shop$/);
    });

for (const verb of ['pin', 'leave'])
  test(`${verb} stops waiting if the namespace is switched off meanwhile`, async () => {
    const { output } = await run(`${verb} web --timeout=0s`, {
      status: healthy,
      statusAfterWrite: { ...healthy, ...SWITCHED_OFF, observedGeneration: 0 },
      namespace: 'forbidden',
    });
    assert.match(output, /^web keeps spec\.mode: \w+, .*Fleet Reload is off in shop/s);
  });

const wrongGate: ReloadPolicyStatus = {
  ...rolling,
  phase: 'Degraded',
  message: 'the app fails a gate on stable, too; waiting for your decision',
  sourceRevision: STABLE,
  reasons: [{ reason: 'GateUnknown' }, { reason: 'AwaitingGateFix' }],
};

test('pin ends when a gate needs a decision, and points to its port and path', async () => {
  const setup = { status: healthy, statusAfterWrite: wrongGate };
  const { exitCode, output, writes } = await run('pin web --timeout=1s', setup);
  assert.deepEqual([exitCode, writes.length], [1, 1]);
  assert.match(output, /^web needs your decision: the app fails.*port or path may be wrong/s);
});

test('pin keeps waiting for an approval', async () => {
  const status: ReloadPolicyStatus = { ...rolling, reasons: [{ reason: 'AwaitingApproval' }] };
  assert.match((await run('pin web --timeout=0s', { status })).output, /unprotected pods after 0s/);
});

test('uninstall --yes names the sources, and no command that needs the CRDs', async () => {
  const { output } = await run('uninstall --yes', { status: refusedEdit });
  assert.match(output, /fix the sources of policy shop\/web.*: ConfigMap web-config$/);
});

test('uninstall does not blame sources that nobody has edited', async () => {
  assert.doesNotMatch((await run('uninstall', { status: wrongGate })).output, /To do:/);
});

for (const [line, refusal] of [
  ['off shop --dry-run', /has a refused edit/],
  ['uninstall', /fix the sources/],
] as const)
  test(`${line} notices that the sources have changed after a refused edit`, async () => {
    assert.match((await run(line, { status: refusedEdit })).output, refusal);
    const { output } = await run(line, { status: refusedEdit, sourceVersion: '2' });
    assert.doesNotMatch(output, refusal);
    assert.match(output, /that the operator has not seen/);
  });

test('on says what it is waiting for', async () => {
  const { progress } = await run('on shop --timeout=4s', { status: healthy, namespace: OFF });
  assert.match(progress, /^waiting for the operator/);
});

for (const line of ['get web', 'pin --all', 'leave --all', 'retry web --reason=fixed'])
  test(`${line} says that the namespace does not exist, if the user may know`, async () => {
    assert.equal((await run(line, { namespace: 'missing' })).output, 'there is no namespace shop');
    assert.match((await run(line, { namespace: 'forbidden' })).output, /no (ReloadPolicy|policy) /);
  });
