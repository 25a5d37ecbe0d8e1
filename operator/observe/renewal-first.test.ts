import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type RevisionContent, revisionOf } from '../../lib/sources/content.ts';
import { renewalFirst } from './renewal-first.ts';
import type { Failure } from '../../lib/model/reasons.ts';
import { INITIAL_PROGRESS } from '../../lib/model/progress.ts';

/** What a person wrote into ConfigMap web, and the certificate that a machine renews. */
function made(config: string, certificate: string): RevisionContent {
  const files = (text: string) => [{ key: 'text', bytes: Buffer.from(text) }];
  return revisionOf([
    { kind: 'ConfigMap', name: 'web', digest: config, files: files(config) },
    {
      kind: 'Secret',
      name: 'tls',
      digest: certificate,
      files: files(certificate),
      isRenewed: true,
    },
  ]);
}

const stable = made('good', 'may');

function nextOf(
  live: RevisionContent,
  failed: readonly { readonly content: RevisionContent; readonly reason: Failure['reason'] }[] = [],
) {
  const quarantined = failed.map(({ content, reason }) => ({
    revision: content.name,
    reason,
    message: '',
    at: 0,
    rollout: 1,
  }));
  const {
    revision,
    isRenewal = false,
    isSpent,
  } = renewalFirst({
    live,
    renewed: live.sources.filter(({ isRenewed }) => isRenewed),
    contents: [stable],
    sourcesOf: (name) => failed.find(({ content }) => content.name === name)?.content.sources,
    progress: { ...INITIAL_PROGRESS, stable: stable.name, quarantined },
    workloads: [],
    editedAt: new Map(),
    now: 0,
  });
  return { revision: revision.name, content: revision.content, isRenewal, isSpent };
}

test('a renewed certificate goes out beside the last good config, while a bad edit is in quarantine', () => {
  const failed = [{ content: made('bad', 'may'), reason: 'PodRefused' }] as const;
  const { revision, isRenewal, content } = nextOf(made('bad', 'august'), failed);
  assert.deepEqual([revision, isRenewal], [made('good', 'august').name, true]);
  assert.deepEqual(content, made('good', 'august').content);
});

test('an edit alone is an edit', () => {
  const { revision, isRenewal } = nextOf(made('next', 'may'));
  assert.deepEqual([revision, isRenewal], [made('next', 'may').name, false]);
});

for (const [reason, why] of [
  ['Undone', 'a person took back'],
  ['PodRefused', 'failed beside two certificates'],
] as const)
  test(`an edit that ${why} stays in quarantine beside the next certificate`, () => {
    const tries = [made('bad', 'march'), made('bad', 'april')].slice(reason === 'Undone' ? 1 : 0);
    const failed = tries.map((content) => ({ content, reason }));
    const { revision, isSpent } = nextOf(made('bad', 'may'), failed);
    assert.deepEqual([revision, isSpent], [made('bad', 'april').name, true]);
  });
