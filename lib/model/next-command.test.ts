import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withNextCommand } from './next-command.ts';
import { FINDINGS, type PublicStatus } from './public-status.ts';
import { listReasons, phaseOf, type Reason, sayReasons } from './reasons.ts';

const GIVEN = { policy: 'web', namespace: 'shop', isRefused: true };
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

function show(reasons: readonly Reason[], changes: Partial<PublicStatus> = {}): string {
  const verdict = {
    phase: phaseOf(reasons),
    message: sayReasons(reasons),
    findings: [],
    conditions: [],
    failing: [],
    protectedCount: 0,
    changesAt: null,
    ...changes,
  };
  return withNextCommand(verdict, reasons, GIVEN, 512).message;
}

test('every Paused or Degraded status names a command, unless it only waits for a window or an autoscaler', () => {
  const withoutCommand = listReasons()
    .filter(({ phase }) => phase === 'Paused' || phase === 'Degraded')
    .map(({ code }) => code)
    .filter((reason) => !/kubectl \w+ \w+/.test(show([{ ...FIELDS, reason } as Reason])));
  assert.deepEqual(withoutCommand, ['AwaitingScaleUp', 'WindowClosed']);
});

test('a status that a finding has stopped names a command', () => {
  for (const reason of FINDINGS)
    assert.match(show([], { phase: 'Paused', findings: [{ reason, text: '' }] }), /kubectl/);
});

test('a message with a finding gets no second command', () => {
  const finding = { reason: 'PodsFailing', text: '' } as const;
  const status = { phase: 'Degraded', message: 'm', findings: [finding] } as const;
  assert.equal(show([], { ...status, findings: [{ ...finding, hasCommand: true }] }), 'm');
  assert.equal(show([{ ...FIELDS, reason: 'AwaitingNextStart' }], status), 'm');
  assert.match(show([{ reason: 'Unmanaged' }], status), /reload doctor web/);
});

test('a long message is cut before its command', () => {
  assert.equal(show([FAILURE]).length, 512);
  assert.match(show([FAILURE]), /…; fix or revert the change: .* diff web -n shop$/);
});

test('no status advises a retry, which would repeat a failure or bypass a stop', () => {
  const advising = listReasons()
    .map(({ code }) => code)
    .filter((reason) => /reload retry/.test(show([{ ...FIELDS, reason } as Reason])));
  assert.deepEqual(advising, []);
});

test('a failure does not advise a revert to a revoked Secret', () => {
  assert.doesNotMatch(show([FAILURE, { reason: 'SecretRevoked', names: ['a'] }]), /revert/);
});

test('a refusal by an unusable handle does not blame the change', () => {
  const conditions = [
    { type: 'Protected', status: 'False', reason: 'HandleUnusable', message: '' },
  ] as const;
  const message = show([{ ...FIELDS, reason: 'PodRefused' } as Reason], { conditions });
  assert.match(message, /; to correct spec.handle, run kubectl edit rp web -n shop$/);
  assert.doesNotMatch(message, /revert/);
  assert.match(show([FAILURE], { conditions }), /fix or revert the change/);
});

test('a failure that waits for a decision names the rollback', () => {
  assert.match(show([FAILURE, { reason: 'AwaitingDecision' }]), /reload abort web -n shop$/);
});

test('a paused Deployment names the command that resumes it', () => {
  assert.equal(
    show([{ reason: 'WorkloadPaused', names: ['Deployment web'] }]),
    'Deployment web is paused; to continue, run kubectl rollout resume deployment web -n shop',
  );
});
