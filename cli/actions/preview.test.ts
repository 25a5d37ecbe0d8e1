import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { withRevoked } from '../../lib/model/testing/records.ts';
import { revisionName } from '../../lib/sources/content.ts';
import { aPolicy, aReload, healthy, remembering, rolling, STABLE } from '../testing/objects.ts';
import { previewAction } from './preview.ts';

const SOURCES = { sources: [{ configMap: { name: 'web' } }, { secret: { name: 'db' } }] };

function aRevision(config: string, secret: string) {
  const sources = [
    { kind: 'ConfigMap' as const, name: 'web', digest: config.repeat(16) },
    { kind: 'Secret' as const, name: 'db', digest: secret.repeat(16) },
  ];
  return { name: revisionName(sources), sources };
}

/** Rollout 7 went from the revision `a`, `a` to `stable`. */
function previewUndo(stable: ReturnType<typeof aRevision>, more: ReloadPolicyStatus = {}) {
  const from = aRevision('a', 'a');
  const spec = {
    revision: stable.name,
    sources: stable.sources,
    from: from.name,
    fromSources: from.sources,
  };
  const status = {
    ...healthy,
    rollout: 7,
    stableRevision: stable.name,
    sourceRevision: stable.name,
  };
  const policy = aPolicy(
    { ...status, outcome: 'Succeeded', revisions: [stable], ...more },
    'web',
    SOURCES,
  );
  return previewAction('undo', policy, [aReload(7, spec, { outcome: 'Succeeded' })]);
}

test('an undo of a ConfigMap and a Secret says that the Secret stays', () => {
  const { effect, refusal } = previewUndo(aRevision('b', 'b'));
  assert.equal(refusal, null);
  assert.match(effect, /to the ConfigMaps of \w+\. Secret db keeps its present value/);
  assert.doesNotMatch(previewUndo(aRevision('b', 'a')).effect, /Secret/);
});

test('an undo of a Secret alone is refused before it is sent', () => {
  assert.match(previewUndo(aRevision('a', 'b')).refusal ?? '', /an undo restores only ConfigMaps/);
});

test('an undo after an undo is refused before it is sent', () => {
  const revision = aRevision('a', 'a').name;
  const undone = { revision, reason: 'Undone', message: '', failureTime: '2026-11-02T10:44:00Z' };
  assert.match(
    previewUndo(aRevision('b', 'a'), { quarantined: [undone] }).refusal ?? '',
    /already undone/,
  );
});

test('a promotion during a pause says that the pause still holds', () => {
  const reasons = [{ reason: 'RolloutPaused', by: 'alice', text: '' }];
  const { effect } = previewAction('promote', aPolicy({ ...rolling, reasons }), []);
  assert.match(effect, /^Nothing opens yet, because the rollout is still held: paused by alice\./);
  assert.match(previewAction('promote', aPolicy(rolling), []).effect, /^Wave 3 of 3 opens now/);
});

test('an abort of a template names no revision twice', () => {
  const { effect } = previewAction('abort', aPolicy({ ...rolling, candidateRevision: STABLE }), []);
  assert.match(effect, /^Pods on the new pod template go back to the previous template\./);
});

test('an abort to a revoked Secret is refused by the check of the planner', () => {
  const stable = aRevision('a', 'a');
  const memory = withRevoked({ name: 'db', digest: 'a'.repeat(16) });
  const policy = aPolicy({ ...rolling, stableRevision: stable.name, revisions: [stable], memory });
  assert.match(previewAction('abort', policy, []).refusal ?? '', /Secret db is revoked/);
});

test('a freeze refuses no undo to the previous revision, as in the planner', () => {
  const earlier = [{ revision: aRevision('a', 'a').name, specs: 's', leftAt: 1 }];
  const reasons = [{ reason: 'Frozen', text: 'the namespace shop is frozen' }];
  const undoIn = (stableSpecs: string) =>
    previewUndo(aRevision('b', 'a'), { reasons, memory: { progress: { earlier, stableSpecs } } });
  assert.equal(undoIn('s').refusal, null);
  assert.equal(undoIn('other pod specs').refusal, 'the namespace shop is frozen');
});

test('a retry in a frozen namespace does not promise a rollout now', () => {
  const failed = { revision: STABLE, rollout: 7, reason: 'GateFailed', message: 'm' };
  const quarantined = [{ ...failed, failureTime: '2026-11-02T10:44:00Z' }];
  const policy = aPolicy({ ...healthy, rollout: 7, sourceRevision: STABLE, quarantined });
  const { effect } = previewAction('retry', policy, [], { isFrozen: true });
  assert.match(effect, /after this hold has ended: the namespace shop is frozen/);
});

test('a promotion says that the edit has failed', () => {
  const failed = remembering({ failed: { reason: 'GateFailed', message: 'orders answered 500' } });
  const { effect } = previewAction('promote', aPolicy({ ...rolling, ...failed }), []);
  assert.match(effect, /^The change has failed: orders answered 500\. /);
  assert.doesNotMatch(previewAction('promote', aPolicy(rolling), []).effect, /failed/);
});

test('a retry does not call an undo a failure', () => {
  const undone = { revision: STABLE, rollout: 7, reason: 'Undone', message: 'undone by alice' };
  const quarantined = [{ ...undone, failureTime: '2026-11-02T10:44:00Z' }];
  const policy = aPolicy({ ...healthy, rollout: 7, sourceRevision: STABLE, quarantined });
  assert.match(previewAction('retry', policy, []).effect, /\. It was undone by alice$/);
});
