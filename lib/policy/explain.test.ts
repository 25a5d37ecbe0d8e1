import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { clause, joinMessages, type Message } from '../model/clauses.ts';
import type { FleetRecord } from '../model/fleet.ts';
import { asText, listReasons } from '../model/reasons.ts';
import { type Evidence, explain, listLines, sayExplanation, sayStatus } from './explain.ts';
import { readOldMessage } from './migrate-memory.ts';

const metadata = { name: 'web', namespace: 'shop' };
const FIX = 'fix or revert the change: to see it, run kubectl reload diff web -n shop';
const TYPO =
  'web-1 refused r2: nginx master 7 kept its workers 42, 43 for 20s after SIGHUP; back on r1; kubectl logs -n shop web-1 -c nginx may say why';

/** Rollout 3 has failed 22 s after its first wave opened. `text` has the words of 0.2. */
function failed(reason: string, text: string, revision = 'r2'): ReloadPolicyStatus {
  const failureTime = '2026-11-02T10:42:22Z';
  return {
    phase: 'Degraded',
    rollout: 3,
    outcome: 'RolledBack',
    stableRevision: 'r1',
    sourceRevision: revision,
    wave: 1,
    waves: [{ upTo: '1', pods: 1, openTime: '2026-11-02T10:42:00Z' }],
    reasons: [{ reason, revision, ...asText(readOldMessage(reason, text)) }],
    quarantined: [{ revision, rollout: 3, reason, message: text, failureTime }],
    memory: { reach: { pods: 1, of: 3 }, summary: 'ConfigMap web, a.conf' },
  };
}

function succeeded(text: string) {
  return { reason: 'Succeeded', revision: 'r2', ...asText(readOldMessage('Succeeded', text)) };
}

function show(status: ReloadPolicyStatus, evidence?: Evidence): readonly string[] {
  const explanation = explain({ metadata, status }, evidence);
  return [...listLines(explanation), ...explanation.details];
}

test("a typo takes three lines, and the second is the app's own", () => {
  assert.deepEqual(show(failed('PodRefused', TYPO), { appLine: 'unknown directive "x"' }), [
    'Rolled back. 1 of 3 pods had the edit, for 22s.',
    'Why: the app logged: unknown directive "x"',
    `Next step: ${FIX}`,
    'web-1 refused r2: nginx master 7 kept its workers 42, 43 for 20s after SIGHUP.',
  ]);
});

test('the status message leads with the outcome, and ends with the command', () => {
  assert.equal(
    sayStatus({ metadata, status: failed('PodRefused', TYPO) }, 512),
    `Rolled back. 1 of 3 pods had the edit, for 22s. Why: web-1 refused r2: nginx master 7 kept its workers 42, 43 for 20s after SIGHUP. kubectl logs -n shop web-1 -c nginx may say why. Changed: ConfigMap web, a.conf. Next step: ${FIX}`,
  );
});

test("an app's answer keeps its semicolons, and wins over a line of its log", () => {
  const status = failed(
    'PodRefused',
    'web-1 refused r2: answered 500: bad "a; b; line 2; back on r1',
  );
  assert.deepEqual(show(status, { appLine: 'ERROR other' }).slice(1), [
    'Why: web-1 refused r2: answered 500: bad "a; b; line 2',
    `Next step: ${FIX}`,
  ]);
});

test("a failed gate keeps both figures, whatever the app's log has", () => {
  const text = 'gate errors: web-1 failed 9 of 20 requests (45 %); 2 pods on stable failed 0 of 41';
  assert.equal(
    show(failed('GateFailed', text), { appLine: 'ERROR other' })[1],
    'Why: gate errors: web-1 failed 9 of 20 requests (45 %). 2 pods on stable failed 0 of 41',
  );
});

test("a gate that has found a rejected reload gives way to the app's line", () => {
  const text =
    'gate errors: web-1 logged an error about its config. See kubectl logs -n shop web-1';
  const [, why] = show(failed('GateFailed', text), { appLine: 'ERROR invalid value' });
  assert.equal(why, 'Why: the app logged: ERROR invalid value');
});

const CRASH = failed('PodRestarted', 'web-1 restarted');
for (const [changes, what] of [
  [{ outcome: undefined }, 'Rolling back. 1 of 3 pods had the edit, for 22s.'],
  [{ outcome: 'RollbackFailed' }, 'The rollback failed. 1 of 3 pods had the edit, for 22s.'],
  [
    { candidateRevision: 'r2' },
    'Failed, and not rolled back. 1 of 3 pods had the edit when it failed.',
  ],
  [{ rollout: 5 }, 'Held. The edit failed in rollout 3.'],
  [{ stableRevision: undefined }, 'Failed. There is no stable revision to go back to.'],
  [{ stableRevision: 'r2' }, 'Rolled back. 1 of 3 pods had the new pod template, for 22s.'],
  [{ waves: [] }, 'Rolled back. No pod got the edit.'],
  // An older operator has counted no pods.
  [{ memory: {}, message: 'a; b' }, 'Rolled back. The edit was stopped in wave 1, after 22s.'],
] satisfies [ReloadPolicyStatus, string][])
  test(what, () => assert.equal(show({ ...CRASH, ...changes })[0], what));

test('a gate that pauses the rollout is the reason, and not the wait for a person', () => {
  const text = 'gate job: the operator may not create Jobs here';
  const reasons = [{ reason: 'GateUnknown', text }, { reason: 'AwaitingGateFix' }];
  assert.deepEqual(show({ phase: 'Paused', candidateRevision: 'r2', wave: 1, reasons }), [
    'Paused in wave 1.',
    `Why: ${text}`,
    'Next step: to skip the gates of this wave, run kubectl reload promote web -n shop',
    'Waiting for your decision.',
  ]);
});

test('a failed restart, as for pin, is not called a new pod template', () => {
  const restart = { ...failed('PodRestarted', 'web-1 restarted', 'r1'), candidateRevision: 'r1' };
  assert.equal(show(restart)[0], 'Failed, and not rolled back.');
});

test('a success takes one line, which keeps its caveats and not the figures', () => {
  const text =
    '3 pods stayed Ready for 30s; no gate saw a request; gate errors: 3 requests; latency not judged';
  const status: ReloadPolicyStatus = {
    phase: 'Healthy',
    reasons: [succeeded(text)],
  };
  const line = 'r2 is stable: 3 pods stayed Ready for 30s. No gate saw a request';
  assert.deepEqual(show(status), [line, 'Gate errors: 3 requests. Latency not judged.']);
  assert.equal(sayStatus({ metadata, status }, 512), line);
});

test('the line of a success names a gate that has judged no wave', () => {
  const say = (text: string) => show({ phase: 'Healthy', reasons: [succeeded(text)] })[0];
  assert.equal(say('ok; gate a: not judged: no data'), 'r2 is stable: ok. Gate a gave no verdict');
  assert.equal(
    say('ok; in wave 1, gate a: passed; in wave 2, gate a: not judged: no data'),
    'r2 is stable: ok',
  );
});

test('an edit that waits says so, and does not speak of the last success', () => {
  const reasons = [
    { reason: 'Succeeded', revision: 'r1', text: '3 pods stayed Ready' },
    { reason: 'RevisionWaits', revision: 'r2' },
    { reason: 'Frozen', text: 'the cluster is frozen: audit; ask Bob' },
  ];
  assert.deepEqual(show({ phase: 'Paused', reasons, memory: { frozenNamespace: 'system' } }), [
    'Held. The change has not begun to roll out.',
    'Why: the cluster is frozen: audit; ask Bob',
    'Next step: to continue, run kubectl reload unfreeze system',
  ]);
});

test('a status with an unknown reason shows its message, which does not grow', () => {
  for (const reason of ['OfANewerVersion', 'Unclassified']) {
    const status: ReloadPolicyStatus = {
      phase: 'Paused',
      message: 'm',
      reasons: [{ reason, text: 'm' }],
    };
    assert.equal(sayStatus({ metadata, status }, 512), 'm');
  }
});

test('no reason puts a chain of clauses into the status message', () => {
  const fields = {
    revision: 'r2',
    wave: 1,
    waves: 2,
    names: ['a'],
    by: 'b',
    at: 'c',
    limit: '1',
    text: 'd',
  };
  for (const { code, phase } of listReasons()) {
    const status = {
      phase,
      message: 'm',
      reasons: [{ ...fields, reason: code }],
    } as ReloadPolicyStatus;
    assert.doesNotMatch(sayStatus({ metadata, status }, 512), /; |undefined|NaN/, code);
  }
});

test("a fleet's change that was aborted before it began is not called undone", () => {
  const headline = (begunAt?: number) => {
    const changes = [{ revision: 'r2', begunAt }] as unknown as FleetRecord['changes'];
    const fleet = { changes } as FleetRecord;
    const reasons = [{ reason: 'HeldByUndo', revision: 'r2', text: 'undone by alice' }];
    return show({ phase: 'Paused', sourceRevision: 'r2', reasons, memory: { fleet } })[0];
  };
  assert.equal(headline(), 'Aborted. The edit has reached no pod.');
  assert.equal(headline(1000), 'Undone.');
});

test('the kinds of the clauses shape an explanation, whatever their words are', () => {
  const explainAs = (reason: string, parts: readonly (Message | string)[], appLine?: string) => {
    const reasons = [{ reason, revision: 'r2', ...asText(joinMessages(parts)) }];
    const phase = reason === 'Succeeded' ? 'Healthy' : 'Degraded';
    const status = { ...failed(reason, ''), phase, reasons } as const;
    const { what, why, details } = explain({ metadata, status }, { appLine });
    return [why ?? what, ...details];
  };
  const refusal = ['one more; back on r1', clause('Back', 'two'), clause('Log', 'three')];
  assert.deepEqual(explainAs('PodRefused', refusal), ['one more; back on r1', 'Three.']);
  assert.deepEqual(explainAs('PodRefused', refusal, 'x'), [
    'the app logged: x',
    'One more; back on r1.',
  ]);
  const gates = [clause('Gate', 'one more; two', 'a'), clause('Unjudged', 'three', 'b')];
  assert.deepEqual(explainAs('GateFailed', gates, 'x'), ['one more. Two', 'Three.']);
  assert.deepEqual(explainAs('Succeeded', ['ok', clause('Person', 'bob did it'), ...gates]), [
    'r2 is stable: ok. bob did it. Gate b gave no verdict',
    'One more. Two.',
    'Three.',
  ]);
  const rejection = [clause('Rejection', 'one', 'a')];
  assert.deepEqual(explainAs('GateFailed', rejection, 'x'), ['the app logged: x', 'One.']);
});

test('a message that is too long loses its second step before it loses the cause', () => {
  const first = 'run kubectl reload diff web';
  const next = `${first}; if the errors are intended, run kubectl reload promote web`;
  const explanation = { what: 'Rolled back.', why: 'web-1 counted errors', next, details: [] };
  const head = 'Rolled back. Why: web-1 counted errors. Next step:';
  assert.equal(sayExplanation(explanation, 200), `${head} ${next}`);
  assert.equal(sayExplanation(explanation, 120), `${head} ${first}`);
});
