/**
 * A revision's name is a digest of all its sources, so it changes when a policy gains or loses a
 * source. `regroup` rebuilds stable and the candidate with the new list, so that no pod is
 * replaced. It returns null if there is nothing to rebuild.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { type RevisionContent, revisionOf } from '../../../lib/sources/content.ts';
import type { Reading } from '../../../lib/sources/read.ts';
import { keptName } from '../../../lib/sources/revisions.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { restartingPod } from '../pods/restarting-pods.ts';
import { regroup } from './derived-revisions.ts';

/** The text of each source, or null if the source does not exist: `{ web: '1', extra: null }`. */
type Texts = Readonly<Record<string, string | null>>;

const digestIn = (text: string) => text.padStart(16, '0');
const aRevision = (texts: Texts): RevisionContent =>
  revisionOf(
    Object.entries(texts).map(([name, text]) => ({
      kind: 'ConfigMap',
      name,
      digest: text === null ? null : digestIn(text),
      files: text === null ? [] : [{ key: 'text', bytes: Buffer.from(text) }],
    })),
  );
const readingOf = (texts: Texts): Reading => ({
  kind: 'present',
  revision: aRevision(texts),
  observed: [],
  changedBy: null,
  editedAt: new Map(),
});

function aPolicy(
  stable: Texts,
  candidate: Texts | null = null,
  failed: Texts | null = null,
  handle: object = { restart: {} },
): ReloadPolicy {
  return ReloadPolicy.parse({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name: 'web', namespace: 'shop', uid: 'u', resourceVersion: '1' },
    spec: {
      sources: [{ configMap: { name: 'web' } }],
      targets: { selector: { matchLabels: { app: 'web' } } },
      handle,
    },
    status: {
      rollout: 1,
      stableRevision: aRevision(stable).name,
      ...(candidate && { candidateRevision: aRevision(candidate).name }),
      ...(failed && {
        quarantined: [
          {
            revision: aRevision(failed).name,
            failureTime: '2026-01-01T00:00:00Z',
            reason: 'PodRefused',
            message: 'it ended',
          },
        ],
      }),
    },
  });
}

test('adding a source to a policy is not an edit, but a later change to it is one for pods that read it live', () => {
  const regrouped = regroup(aPolicy({ web: '1' }), readingOf({ web: '1', extra: '1' }), [
    aRevision({ web: '1' }),
  ]);
  const stable = aRevision({ web: '1', extra: '1' });
  assert.deepEqual(
    [regrouped?.policy.status?.stableRevision, regrouped?.contents.map(({ name }) => name)],
    [stable.name, [stable.name]],
  );

  const edit = aRevision({ web: '1', extra: '2' });
  const pod: Partial<Pod> = {
    labels: {},
    owner: null,
    containers: [],
    slot: 'p',
    refersTo: [`ConfigMap/${keptName('web', digestIn('1'))}`, 'ConfigMap/extra'],
  };
  const input = {
    contents: [stable, edit],
    stable: stable.name,
    workloadOf: () => undefined,
    topologyOf: () => ({}),
    unreplaced: new Map(),
  };
  const { pin } = restartingPod(
    pod as Pod,
    input as unknown as Parameters<typeof restartingPod>[1],
  );
  assert.deepEqual(pin?.on, [stable.name]);
});

test('a missing optional source is recorded without a digest', () => {
  const texts = { web: '1', extra: null };
  const known = regroup(aPolicy({ web: '1' }), readingOf(texts), [aRevision({ web: '1' })]);
  assert.ok(known);
  assert.deepEqual(known.policy.status?.revisions?.[0]?.sources, [
    { kind: 'ConfigMap', name: 'web', digest: digestIn('1') },
    { kind: 'ConfigMap', name: 'extra' },
  ]);
  assert.equal(
    known.reading.kind === 'present' && known.reading.revision.name,
    aRevision(texts).name,
  );
  assert.equal(
    regroup(aPolicy(texts), readingOf({ web: '1', extra: '1' }), [aRevision(texts)]),
    null,
    'creating the source is an edit',
  );
});

test('changing the list of sources preserves the rollout and the quarantine', () => {
  const [one, two] = [aRevision({ web: '1', tls: '1' }), aRevision({ web: '2', tls: '1' })];
  const rolling = regroup(
    aPolicy({ web: '1', tls: '1' }, { web: '2', tls: '1' }),
    readingOf({ web: '2' }),
    [one, two],
  );
  assert.deepEqual(
    [rolling?.policy.status?.stableRevision, rolling?.policy.status?.candidateRevision],
    [aRevision({ web: '1' }).name, aRevision({ web: '2' }).name],
  );
  const failed = regroup(
    aPolicy({ web: '1', tls: '1' }, null, { web: '2', tls: '1' }),
    readingOf({ web: '2' }),
    [one],
  );
  assert.equal(failed?.policy.status?.quarantined?.[0]?.revision, aRevision({ web: '2' }).name);
});

test('adding a source is an edit if a sidecar delivers the files', () =>
  assert.equal(
    regroup(
      aPolicy({ web: '1' }, null, null, { fileWatch: {} }),
      readingOf({ web: '1', extra: '1' }),
      [aRevision({ web: '1' })],
    ),
    null,
  ));

test('a source that splits off is an edit of the content that its origin has', () => {
  const split = 'web-g5h6f2m9t8';
  const live = { web: '1', [split]: '2' };
  const regrouped = regroup(aPolicy({ web: '1' }), readingOf(live), [aRevision({ web: '1' })], {
    origins: new Map([[`ConfigMap/${split}`, 'ConfigMap/web']]),
  });
  assert.equal(regrouped?.policy.status.stableRevision, aRevision({ web: '1', [split]: '1' }).name);
  assert.equal(regrouped?.reading.revision.name, aRevision(live).name);
});

test('a source that takes over the name of another keeps its own stable content', () => {
  const stable = { web: '1', 'web-g5h6f2m9t8': '2' };
  const stableIfWebReads = (object: string) =>
    regroup(aPolicy(stable), readingOf({ web: '3' }), [aRevision(stable)], {
      names: { 'ConfigMap/web': [`ConfigMap/${object}`] },
    })?.policy.status.stableRevision;
  assert.equal(stableIfWebReads('web-g5h6f2m9t8'), aRevision({ web: '2' }).name);
  assert.equal(stableIfWebReads('web-7c8d9bk4t2'), aRevision({ web: '1' }).name);
});

for (const [title, object] of [
  ['in place', 'web-g5h6f2m9t8'],
  ['under a new hash', 'web-2b4c5d6f7g'],
] as const)
  test(`an edit ${title} stays refused when its source takes over the name of another`, () => {
    const split = 'web-g5h6f2m9t8';
    const stable = { web: '1', [split]: '2' };
    const policy = aPolicy(stable, null, { ...stable, [split]: '3' });
    const spec = { ...policy.spec, sources: [{ configMap: { name: split, optional: false } }] };
    const status = regroup({ ...policy, spec }, readingOf({ web: '3' }), [aRevision(stable)], {
      names: { 'ConfigMap/web': [`ConfigMap/${object}`, `ConfigMap/${split}`] },
    })?.policy.status;
    assert.equal(status?.stableRevision, aRevision({ web: '2' }).name);
    assert.equal(status?.quarantined?.[0]?.revision, aRevision({ web: '3' }).name);
  });

test('the source of a workload that is scaled to zero keeps its stable content', () => {
  // Only the other workload has pods, so only its object is in the spec.
  const split = 'web-g5h6f2m9t8';
  const stable = { web: '1', [split]: '2' };
  const policy = aPolicy(stable);
  const spec = { ...policy.spec, sources: [{ configMap: { name: split, optional: false } }] };
  const status = regroup({ ...policy, spec }, readingOf({ web: '1' }), [aRevision(stable)], {
    names: { 'ConfigMap/web': ['ConfigMap/web-7c8d9bk4t2'] },
  })?.policy.status;
  assert.equal(status?.stableRevision, aRevision({ web: '1' }).name);
});
