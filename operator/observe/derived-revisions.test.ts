import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { restartingPod } from './restarting-pods.ts';
import { type RevisionContent, revisionOf } from '../../lib/sources/content.ts';
import type { Reading } from '../../lib/sources/read.ts';
import { keptName } from '../../lib/sources/revisions.ts';
import { regroup } from './derived-revisions.ts';

/** Such as `{ web: '1', extra: null }`: the text of each source, or that it is not there. */
type Texts = Readonly<Record<string, string | null>>;

const digestIn = (text: string) => text.padStart(16, '0');
const made = (texts: Texts): RevisionContent =>
  revisionOf(
    Object.entries(texts).map(([name, text]) => ({
      kind: 'ConfigMap',
      name,
      digest: text === null ? null : digestIn(text),
      files: text === null ? [] : [{ key: 'text', bytes: Buffer.from(text) }],
    })),
  );
const saying = (texts: Texts): Reading => ({
  kind: 'present',
  revision: made(texts),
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
      stableRevision: made(stable).name,
      ...(candidate && { candidateRevision: made(candidate).name }),
      ...(failed && {
        quarantined: [
          {
            revision: made(failed).name,
            failureTime: '2026-01-01T00:00:00Z',
            reason: 'PodRefused',
            message: 'it ended',
          },
        ],
      }),
    },
  });
}

test('a source that is new to a policy is no edit, and its next edit is one for pods that read it live', () => {
  const named = regroup(aPolicy({ web: '1' }), saying({ web: '1', extra: '1' }), [
    made({ web: '1' }),
  ]);
  const stable = made({ web: '1', extra: '1' });
  assert.deepEqual(
    [named?.policy.status?.stableRevision, named?.contents.map(({ name }) => name)],
    [stable.name, [stable.name]],
  );

  const edit = made({ web: '1', extra: '2' });
  const pod = {
    labels: {},
    owner: null,
    containers: [],
    place: 'p',
    refersTo: [`ConfigMap/${keptName('web', digestIn('1'))}`, 'ConfigMap/extra'],
  };
  const looking = {
    contents: [stable, edit],
    stable: stable.name,
    workloadOf: () => undefined,
    topologyOf: () => ({}),
    unreplaced: new Map(),
  };
  const { pin } = restartingPod(
    pod as unknown as Pod,
    looking as unknown as Parameters<typeof restartingPod>[1],
  );
  assert.deepEqual(pin?.on, [stable.name]);
});

test('an optional source that is not there is remembered as that', () => {
  const texts = { web: '1', extra: null };
  const known = regroup(aPolicy({ web: '1' }), saying(texts), [made({ web: '1' })]);
  assert.ok(known);
  assert.deepEqual(known.policy.status?.revisions?.[0]?.sources, [
    { kind: 'ConfigMap', name: 'web', digest: digestIn('1') },
    { kind: 'ConfigMap', name: 'extra' },
  ]);
  assert.equal(known.reading.kind === 'present' && known.reading.revision.name, made(texts).name);
  assert.equal(
    regroup(aPolicy(texts), saying({ web: '1', extra: '1' }), [made(texts)]),
    null,
    'when it is made, that is an edit',
  );
});

test('a rollout goes on, and what failed stays in quarantine, when the sources are other ones', () => {
  const [one, two] = [made({ web: '1', tls: '1' }), made({ web: '2', tls: '1' })];
  const rolling = regroup(
    aPolicy({ web: '1', tls: '1' }, { web: '2', tls: '1' }),
    saying({ web: '2' }),
    [one, two],
  );
  assert.deepEqual(
    [rolling?.policy.status?.stableRevision, rolling?.policy.status?.candidateRevision],
    [made({ web: '1' }).name, made({ web: '2' }).name],
  );
  const failed = regroup(
    aPolicy({ web: '1', tls: '1' }, null, { web: '2', tls: '1' }),
    saying({ web: '2' }),
    [one],
  );
  assert.equal(failed?.policy.status?.quarantined?.[0]?.revision, made({ web: '2' }).name);
});

test('a sidecar brings the files of a new source: that is an edit', () =>
  assert.equal(
    regroup(
      aPolicy({ web: '1' }, null, null, { fileWatch: {} }),
      saying({ web: '1', extra: '1' }),
      [made({ web: '1' })],
    ),
    null,
  ));
