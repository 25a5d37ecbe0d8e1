import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { FINDINGS } from '../model/public-status.ts';
import { listReasons, phaseOf, type Reason } from '../model/reasons.ts';
import { explain, sayStatus } from './explain.ts';

const FIELDS = {
  revision: 'r2',
  wave: 1,
  waves: 2,
  names: ['a'],
  by: 'b',
  at: 'c',
  limit: '1',
  text: 'd',
};
const FAILURE: Reason = { reason: 'GateFailed', revision: 'r2', text: 'x'.repeat(600) };

function show(reasons: readonly Reason[], changes: ReloadPolicyStatus = {}): string {
  const failure = { revision: 'r2', reason: 'GateFailed', message: '', failureTime: '' };
  const status = {
    phase: phaseOf(reasons),
    reasons: reasons as ReloadPolicyStatus['reasons'],
    sourceRevision: 'r2',
    quarantined: [failure],
    ...changes,
  };
  return sayStatus({ metadata: { name: 'web', namespace: 'shop' }, status }, 512);
}

/** The planner's own reasons follow the finding. */
function showFinding(reason: string, text: string, own: readonly Reason[] = []): string {
  const reasons = [{ reason, text }, ...own] as ReloadPolicyStatus['reasons'];
  return show([], { phase: 'Paused', reasons, memory: { progress: { reasons: own } } });
}

test('every Paused or Degraded status names a command, unless it only waits for a window or an autoscaler', () => {
  const withoutCommand = listReasons()
    .filter(({ phase }) => phase === 'Paused' || phase === 'Degraded')
    .map(({ code }) => code)
    .filter((reason) => !/kubectl \w+ \w+/.test(show([{ ...FIELDS, reason } as Reason])));
  assert.deepEqual(withoutCommand, ['AwaitingScaleUp', 'WindowClosed']);
});

test('a status that a finding has stopped names a command', () => {
  for (const reason of FINDINGS) assert.match(showFinding(reason, 'a fault'), /kubectl/);
});

test('a message with a finding gets no second command', () => {
  assert.doesNotMatch(showFinding('PodsFailing', 'kubectl reload undo goes back'), /Next step/);
  const waiting = { ...FIELDS, reason: 'AwaitingNextStart' } as const;
  assert.doesNotMatch(showFinding('PodsFailing', 'a fault', [waiting]), /Next step/);
  assert.match(showFinding('PodsFailing', 'a fault', [{ reason: 'Unmanaged' }]), /doctor web/);
});

test('a long message is cut before its command', () => {
  assert.equal(show([FAILURE]).length, 512);
  assert.match(show([FAILURE]), /… Next step: fix or revert the change: .* diff web -n shop$/);
});

const failedBy = (...gates: string[]) => ({
  memory: { progress: { gateFailures: gates.map((gate) => ({ gate, message: '' })) } },
});
const PROMOTE = 'kubectl reload promote web -n shop --full';

for (const reason of ['GateFailed', 'WorseThanBefore'] as const)
  test(`${reason} by the gate errors alone also says what to run if the errors are intended`, () => {
    assert.equal(
      show([{ ...FAILURE, reason }], failedBy('errors')).split('Next step: ')[1],
      `fix or revert the change: to see it, run kubectl reload diff web -n shop; if the errors are intended, run kubectl reload retry web -n shop --reason intended && ${PROMOTE}`,
    );
  });

test('a change that splits a cluster gets the advice for that, however long its cause is', () => {
  const clauses = [{ kind: 'Gate' }, { kind: 'Split' }] as const;
  const split = {
    ...FAILURE,
    reason: 'GateFailed',
    text: `a; ${'x'.repeat(600)}`,
    clauses,
  } as const;
  const stepOf = (message: string) => message.split('Next step: ')[1];
  assert.equal(
    stepOf(show([split], failedBy('errors'))),
    `fix or revert the change. If the rollback cures the errors, the pods may need the change all at once: run kubectl reload retry web -n shop --reason split && ${PROMOTE}`,
  );
  assert.doesNotMatch(show([split], failedBy('errors', 'checkout')), /promote/);
  const paused = { ...failedBy('errors'), quarantined: [] };
  assert.equal(
    stepOf(show([split, { reason: 'AwaitingDecision' }], paused)),
    `to roll back, run kubectl reload abort web -n shop. If the pods need the change all at once, run ${PROMOTE}`,
  );
});

test('intended errors need no retry while the rollout waits for a decision', () => {
  const paused = { ...failedBy('errors'), quarantined: [] };
  const message = show([FAILURE, { reason: 'AwaitingDecision' }], paused);
  assert.ok(message.endsWith(`abort web -n shop; if the errors are intended, run ${PROMOTE}`));
});

test('a file that the app has rejected is not called intended', () => {
  const { progress } = failedBy('errors').memory;
  const evidence = [{ revision: 'r2', hasComplaint: true }];
  assert.match(show([FAILURE], { memory: { progress } }), /intended/);
  const memory = { progress: { ...progress, evidence } };
  assert.doesNotMatch(show([FAILURE], { memory }), /intended/);
});

test('no other failure is called intended', () => {
  assert.doesNotMatch(show([FAILURE], failedBy('errors', 'orders')), /intended/);
  assert.doesNotMatch(
    show([{ ...FAILURE, reason: 'PodRestarted' }], failedBy('errors')),
    /intended/,
  );
});

test('no other status advises a retry, which would repeat a failure or bypass a stop', () => {
  const advising = listReasons()
    .map(({ code }) => code)
    .filter((reason) => /reload retry/.test(show([{ ...FIELDS, reason } as Reason])));
  assert.deepEqual(advising, []);
});

test('a failure does not advise a revert to a revoked Secret', () => {
  assert.match(show([FAILURE, { reason: 'SecretRevoked', names: ['a'] }]), /not revert the Secret/);
});

test('a refusal by an unusable handle does not blame the change', () => {
  const conditions: ReloadPolicyStatus['conditions'] = [
    {
      type: 'Protected',
      status: 'False',
      reason: 'HandleUnusable',
      message: '',
      lastTransitionTime: '',
    },
  ];
  const message = show([{ ...FIELDS, reason: 'PodRefused' } as Reason], { conditions });
  assert.match(message, /Next step: to correct spec.handle, run kubectl edit rp web -n shop$/);
  assert.doesNotMatch(message, /revert/);
  assert.match(show([FAILURE], { conditions }), /fix or revert the change/);
});

test('a failure that waits for a decision names the rollback', () => {
  assert.match(show([FAILURE, { reason: 'AwaitingDecision' }]), /reload abort web -n shop$/);
});

test('a failure that waits for a decision does not advise the end of a pause', () => {
  const pause: Reason = { reason: 'RolloutPaused', by: 'alice', text: '' };
  assert.match(show([pause, FAILURE, { reason: 'AwaitingDecision' }]), /kubectl reload abort web/);
});

test('a failed release without a rollback names the way back, if the pods served before it', () => {
  const reasons = [FAILURE, { reason: 'CannotRollBack' }] as ReloadPolicyStatus['reasons'];
  const helm = { manager: 'helm', helmRelease: 'db', servingRevision: 4 };
  const nextStep = (workload: string | undefined, progress = {}) =>
    explain(
      {
        metadata: { name: 'web', namespace: 'shop' },
        status: { phase: 'Degraded', reasons, candidateRevision: 'r2', memory: { progress } },
      },
      { change: { namespace: 'shop', policy: 'web', ...helm, workload } },
    ).next;
  assert.match(nextStep('statefulset/db') ?? '', /migrated the data, .* rollback db -n shop 4$/);
  // For example, the certificate of stable has expired.
  assert.equal(nextStep(undefined), null);
  for (const noWaves of ['NeverReady', 'Unhealthy', 'GoingBack', 'NoPods']) {
    assert.equal(nextStep('statefulset/db', { noWaves }), null);
    assert.equal(nextStep('statefulset/db', { releases: [{ noWaves }] }), null);
  }
});

test('a paused Deployment names the command that resumes it', () => {
  assert.equal(
    show([{ reason: 'WorkloadPaused', names: ['Deployment web'] }]),
    'Paused. Why: Deployment web is paused. Next step: to continue, run kubectl rollout resume deployment web -n shop',
  );
});
