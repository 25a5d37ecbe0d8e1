/**
 * Green means that every pod runs the edit (I32). The first tests walk all verdicts through each
 * interface. test/on-cluster/e2e/gitops.test.ts walks them through Argo CD's Lua and kstatus.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY_REPORT } from '../cli/cluster/sidecar-log.ts';
import { renderPolicies } from '../cli/commands/policy-table.ts';
import { type PodView, policyView } from '../cli/dashboard/view.ts';
import { describeOtherWorkloads, findProblem } from '../cli/doctor/describe-workload.ts';
import { createProgram } from '../cli/program.ts';
import { buildPolicyTree } from '../cli/show/policy-tree.ts';
import { aPolicy, CANDIDATE as R2 } from '../cli/testing/objects.ts';
import type { ReloadPolicy } from '../crds/reload-policy.ts';
import { VERDICTS } from '../lib/model/verdicts.ts';
import {
  CHECKED,
  changed,
  EDITED_LIVE,
  type Given,
  NOW,
  PASSWORD,
  policyAfter,
  SETTINGS,
  VERDICT_CASES,
} from './support/verdict-cases.ts';

async function wait(policy: ReloadPolicy, ...flags: string[]) {
  const get = async (path: string) => (path.includes('/reloadpolicies/') ? policy : null);
  const kube = { get, list: async () => ({ metadata: {}, items: [] }), close: async () => {} };
  let result = { exitCode: -1, stdout: '', stderr: [] as readonly string[] };
  await createProgram({
    open: async () => ({ kube: kube as never, namespace: 'shop' }),
    end: (outcome) => void (result = outcome),
  }).parseAsync(['wait', 'web', '--timeout=0s', ...flags], { from: 'user' });
  return result;
}

/** What `kubectl reload status` prints below its table. */
function sayInStatus(policy: ReloadPolicy): string {
  const containers = [{ ready: true }];
  const pod = { namespace: 'shop', labels: { app: 'web' }, owner: null, unreadySince: null };
  const pods = [{ ...pod, name: 'web-1', containers }] as never;
  const state = { namespace: 'shop', policies: [policy], pods, wanted: 1 };
  const [row] = describeOtherWorkloads(pods, [policy]);
  return [findProblem(state as never, 'deployment/web')?.message, row?.blindSpots].join();
}

test('each verdict has a case', () =>
  assert.deepEqual(new Set(VERDICT_CASES.map(([code]) => code)), new Set(Object.keys(VERDICTS))));

for (const [code, state, exitCode, , given] of VERDICT_CASES)
  test(`with the verdict ${code}, a policy is ${state}, and wait gives ${exitCode}`, async () => {
    const policy = policyAfter(given);
    const { phase, conditions = [], verdicts = [], pods, message } = policy.status ?? {};
    const ready = conditions.find(({ type }) => type === 'Ready');
    assert.deepEqual(
      verdicts.map(({ reason }) => reason),
      [code],
    );
    assert.equal(`${phase} ${ready?.status} ${ready?.reason}`, state);

    const verdict = VERDICTS[code].state;
    const countOf = (wanted: string) => (verdict === wanted ? 2 : 0);
    assert.deepEqual(
      [pods?.upToDate, pods?.lacking, pods?.unknown],
      ['Runs', 'Lacks', 'Unknown'].map(countOf),
    );
    const table = renderPolicies([policy], { everywhere: false, wide: false, now: NOW });
    assert.equal(/\d\/2/.exec(table)?.[0], `${countOf('Runs')}/2`);

    const expected = exitCode === 'waits' ? 6 : exitCode;
    const waived = (code: number) => (expected === code ? 0 : expected);
    assert.equal((await wait(policy)).exitCode, expected);
    assert.equal((await wait(policy, '--allow-unconfirmed')).exitCode, waived(3));
    // A leftover pin is a gap of the protection, too.
    const otherDoubt: Record<string, number> = { LeftoverPin: 5, OldVariableAndUnknown: 3 };
    const afterWaiver = otherDoubt[code] ?? waived(8);
    assert.equal((await wait(policy, '--allow-pending-restart')).exitCode, afterWaiver);

    const report = { ...EMPTY_REPORT, running: { revision: R2, proof: 'Delivered' } };
    const observed = [{ name: 'web-1', ready: true, managed: true, report }];
    const [onPage] = policyView({ policy, reloads: [], pods: observed }).pods as readonly PodView[];
    assert.equal(onPage?.mark, verdict === 'Runs' || code === 'OtherRevision' ? '✓' : '!');

    const isNamed = ['RestartNeeded', 'Unconfirmed'].includes(VERDICTS[code].effect);
    assert.equal(sayInStatus(policy).includes(verdicts[0]?.message ?? ''), isNamed);
    if (ready?.reason === 'RestartNeeded')
      assert.match(message ?? '', /Next step: .* kubectl rollout restart deployment\/web -n shop$/);
  });

const READ = changed(SETTINGS, 'Read');
const STARTED = { started: { stable: { revision: R2 } } };
const OF_VERSION = { verifiedSource: 'ConfigMap/web' };
const PROFILED = { profiled: ['ConfigMap/web'] };
const BY_PHRASES = {
  ...PROFILED,
  gates: [{ kind: 'answers', name: 'refusal', isRejection: true }],
};
const MOUNTED = { refersTo: ['Secret/db'] };
const BOOTED = { proof: 'Booted' };

// biome-ignore format: a table
for (const [code, why, given] of [
  ['Unread', 'a log line about the settings says nothing of an unread password', { running: { logLine: 'Found', reads: changed(SETTINGS, 'Read', PASSWORD, 'Unread') } }],
  ['NotSeenRead', 'a log line says nothing of a password that was never seen read', { running: { logLine: 'Found', reads: changed(SETTINGS, 'Read', PASSWORD, 'Unknown') } }],
  ['NotSeenRead', 'a verified key says nothing of another source', { policy: OF_VERSION, running: { proof: 'Confirmed', reads: changed(SETTINGS, 'Read', PASSWORD, 'Unknown') } }],
  ['Confirmed', 'a verified key covers its own source', { policy: OF_VERSION, running: { proof: 'Confirmed', reads: changed('configmaps/web/page.html', 'Unknown') } }],
  ['Confirmed', 'new workers cover a file that is read on request', { running: { proof: 'Confirmed', reads: changed(SETTINGS, 'Read', PASSWORD, 'Unknown') } }],
  ['NotSeenRead', 'a log line says nothing of a password that alone has changed', { running: { logLine: 'Found', reads: changed(PASSWORD, 'Unknown') } }],
  ['Confirmed', 'a log line covers the only source', { policy: { hasOneSource: true }, running: { logLine: 'Found', reads: changed(SETTINGS, 'Unknown') } }],
  ['Confirmed', 'a log line counts where a command hides the reads', { policy: { isBlindToStart: true }, running: { logLine: 'Found', reads: changed(SETTINGS, 'Unknown') } }],
  ['Confirmed', 'a log line counts without inotify', { running: { logLine: 'Found', reads: { ...changed(SETTINGS, 'Unknown'), isBlind: true } } }],
  ['NotSeenRead', 'the password of an earlier edit was never seen read', { progress: CHECKED, running: { reads: { ...READ, files: [...READ.files, { file: PASSWORD, state: 'Unknown', isEarlier: true }] } } }],
  ['ReadAndValid', 'the edit changes none of its files', { progress: CHECKED, running: { reads: { ...changed(), isSame: true } } }],
  ['Unchecked', "nobody has read the log for a profile's phrases", { policy: BY_PHRASES, running: { reads: READ } }],
  ['Confirmed', "the log had none of a profile's phrases", { policy: BY_PHRASES, progress: { evidence: [{ revision: R2, isAccepted: true }] }, running: { reads: READ } }],
  ['Confirmed', 'a profile judges the reload', { policy: PROFILED, running: { reads: { ...READ, isShared: true } } }],
  ['Unchecked', 'a profile covers only its own sources', { policy: PROFILED, running: { reads: changed(PASSWORD, 'Read') } }],
  ['ReadAndValid', 'another pod has started on the files', { progress: STARTED, running: { reads: READ } }],
  ['ReadAndValid', 'a missing log line leaves the other evidence', { progress: CHECKED, running: { reads: READ, logLine: 'Missing' } }],
  ['NotSeenRead', 'a removed key shows no read', { progress: CHECKED }],
  ['Started', 'its container has restarted on the files', { running: { hasRestarted: true, reads: READ } }],
  ['Unchecked', 'a cut-off sidecar has passed on the files that it adopted', { running: { proof: 'Adopted', reads: READ } }],
  ['Loading', 'an app may poll once a minute', { policy: { watchesFiles: true }, running: { at: NOW - 69_000, reads: changed(SETTINGS, 'Unread') } }],
  ['Unread', 'a signal has only the timeout', { running: { at: NOW - 69_000, reads: changed(SETTINGS, 'Unread') } }],
  ['Unread', 'the app has skipped this file before', { running: { at: NOW, reads: { ...changed(SETTINGS, 'Unread'), startOnly: [SETTINGS] } } }],
  ['Loading', 'an old variable does not end the wait for a read', { running: { at: NOW, reads: changed(SETTINGS, 'Unread') }, vitals: { ...MOUNTED, startsOn: ['Secret/db'] }, input: { startupSources: EDITED_LIVE } }],
  ['OldVariableAndUnknown', 'an old variable does not hide the edit of a Live mount', { running: BOOTED, vitals: { refersTo: ['Secret/db', 'Secret/tls'], startsOn: ['Secret/db'] }, input: { startupSources: [...EDITED_LIVE, { ...EDITED_LIVE[0], source: 'Secret/tls' }] } }],
  ['Started', 'a later edit has followed that of a Live source', { running: BOOTED, vitals: MOUNTED, input: { startupSources: EDITED_LIVE, editedAt: NOW } }],
  ['Started', 'it started after the edit of a Live source', { running: BOOTED, vitals: { ...MOUNTED, containers: [{ starts: [NOW], endedAt: null }] }, input: { startupSources: EDITED_LIVE } }],
  [undefined, 'its app has yet to start', { pod: { phase: 'booting', running: null } }],
  [undefined, 'its node is lost', { pod: { isLost: true } }],
] as readonly (readonly [string | undefined, string, Given])[])
  test(`a pod has the verdict ${code}: ${why}`, () =>
    assert.equal(policyAfter(given).status?.verdicts?.[0]?.reason, code));

const DOWN = { readySince: undefined, unreadySince: NOW, bornAt: NOW };
const FIXED = { source: { kind: 'present', revision: 'r3' } };

for (const [phase, when, vitals, situation] of [
  ['Progressing', 'pods serve', {}, {}],
  ['Degraded', 'no pod is Ready', DOWN, {}],
  ['Progressing', 'a fix is about to roll out', DOWN, FIXED],
] as const)
  test(`while a pod tries the earlier files and ${when}, the policy is ${phase}`, () => {
    const trial = {
      stage: 'Trying',
      uid: 'web-1',
      pod: 'web-1',
      revision: 'r1',
      at: NOW,
      message: '',
    };
    const reasons = [{ reason: 'TryingEarlierFiles', revision: R2, names: ['web-1'], text: 'r1' }];
    const progress = { phase: 'Progressing', reasons, started: { trial } };
    const { status } = policyAfter({ running: BOOTED, progress, vitals, situation } as Given);
    assert.equal(status?.phase, phase);
  });

test('an unlisted variable does not excuse an edit that waits for the next pod unasked', () => {
  const deliveries = [
    { source: 'ConfigMap/web', delivery: 'NextStart', reason: 'StatefulSet' },
  ] as const;
  const { status } = policyAfter({
    running: BOOTED,
    vitals: { ...MOUNTED, startsOn: ['Secret/db'] },
    progress: {
      reasons: [{ reason: 'AwaitingNextStart', revision: R2, names: ['web'] }],
    },
    input: { startupSources: EDITED_LIVE, hasSources: true, deliveries },
  });
  assert.equal(status?.phase, 'Paused');
});

test("NextStart for one source does not excuse another source's old variable", () => {
  const deliveries = [
    { source: 'ConfigMap/web', delivery: 'NextStart', reason: 'Annotated' },
    { source: 'Secret/db', delivery: 'Live', reason: 'SecretAtStart' },
  ] as const;
  const { status } = policyAfter({
    running: BOOTED,
    vitals: { ...MOUNTED, startsOn: ['Secret/db'] },
    input: { startupSources: EDITED_LIVE, hasSources: true, deliveries },
  });
  assert.deepEqual([status?.phase, status?.verdicts?.[0]?.reason], ['Paused', 'OldVariable']);
});

test('a new leader keeps RestartNeeded until the sidecars have reported', () => {
  const before = policyAfter({ running: { reads: changed(PASSWORD, 'Unread') } }).status;
  const after = policyAfter({
    pod: { running: null, link: { kind: 'unreported' } },
    situation: { leaderSince: NOW - 1_000 },
    input: { lastVerdicts: before?.verdicts },
  }).status;
  assert.deepEqual([after?.phase, after?.message], ['Paused', before?.message]);
});

test('a new leader does not count more pods as up to date than are left', () => {
  const [running] = policyAfter({ running: BOOTED }).status?.verdicts ?? [];
  const upToDateAfter = (pods: number, progress = {}) =>
    policyAfter({
      progress,
      pod: { running: null, link: { kind: 'unreported' } },
      situation: { leaderSince: NOW - 1_000 },
      input: { lastVerdicts: running && [{ ...running, pods }] },
    }).status?.pods?.upToDate;
  assert.deepEqual([upToDateAfter(2), upToDateAfter(3)], [2, 0]);
  assert.equal(upToDateAfter(1, { candidate: R2 }), 0, 'the canary may have left');
});

test('probes alone give 0 and say so, and 5 with --require-gate', async () => {
  const after = (isJudged: boolean) =>
    policyAfter({ running: BOOTED, progress: { evidence: [{ revision: R2, isJudged }] } });
  const protection = (it: ReloadPolicy) => it.status?.conditions?.at(-1)?.message ?? '';
  const blind = await wait(after(false));
  assert.equal(blind.exitCode, 0);
  assert.match(blind.stderr.join(), /by probes only/);
  assert.match(protection(after(false)), /by probes only/);
  assert.equal((await wait(after(false), '--require-gate')).exitCode, 5);

  const judged = await wait(after(true), '--require-gate');
  assert.equal(judged.exitCode, 0);
  assert.doesNotMatch(judged.stderr.join() + protection(after(true)), /by probes only/);
});

test('--require-gate passes the first install, which has no edit to judge', async () => {
  const policy = policyAfter({ running: BOOTED, progress: { rollout: 0, outcome: null } });
  assert.equal((await wait(policy, '--require-gate')).exitCode, 0);
});

// biome-ignore format: a table
for (const [who, given, expected] of [
  ['a generated policy', { situation: { isGenerated: true } }, /delivery=Auto/],
  ['a written policy', {}, /restartOn\.auto if the pods are safe to replace/],
  ['pods that hold state', { situation: { isGenerated: true, harm: 'StatefulSet' } }, null],
  ['a policy that has it', { policy: { auto: 'a' } }, null],
] as const)
  test(`the advice on an unread or unconfirmed file ${expected ? 'names' : 'omits'} Auto for ${who}`, () => {
    for (const state of ['Unread', 'Unknown', 'Read']) {
      const { status } = policyAfter({ ...given, running: { reads: changed(SETTINGS, state) } });
      const next = status?.verdicts?.[0]?.next ?? assert.fail(`no advice on ${state}`);
      if (expected) assert.match(next, expected);
      else assert.doesNotMatch(next, /auto/i);
    }
  });

test('the advice on an unread file doubts the signal of a person, and not that of a profile', () => {
  const given = { running: { reads: changed(SETTINGS, 'Unread') }, input: { signal: 'SIGHUP' } };
  const advise = (isGenerated: boolean) =>
    policyAfter({ ...given, situation: { isGenerated } }).status?.message ?? '';
  assert.match(advise(false), /wrong signal.* only at its start.* rollout restart \S+ -n shop$/);
  assert.doesNotMatch(advise(true), /signal/);
});

test('status, get and the page say in the same words how a key arrived', () => {
  const arrivals = { setup: 'a', keys: [{ file: SETTINGS, way: 'Proved' }] } as const;
  const after = policyAfter({ running: BOOTED, progress: { arrivals } });
  const handle = { fileWatch: {}, restartOn: { auto: true } };
  const policy = aPolicy(after.status ?? {}, 'web', { handle });
  const pod = { namespace: 'shop', labels: { app: 'web' }, owner: null, name: 'web-1' };
  for (const shown of [
    describeOtherWorkloads([pod] as never, [policy]),
    buildPolicyTree({ policy, reload: null, pods: [] }),
    policyView({ policy, reloads: [], pods: [] }),
  ])
    assert.match(JSON.stringify(shown), /app\.conf.*reloaded, after one new pod had shown/);
});
