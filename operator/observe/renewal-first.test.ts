import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { type RevisionContent, revisionOf } from '../../lib/sources/content.ts';
import type { Reading } from '../../lib/sources/read.ts';
import { renewalFirst } from './derived-revisions.ts';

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
  failed: readonly { readonly content: RevisionContent; readonly reason: string }[] = [],
) {
  const sources = [{ configMap: { name: 'web' } }, { secret: { name: 'tls' } }];
  const refs = ({ sources: its }: RevisionContent) =>
    its.map(({ kind, name, digest }) => ({ kind, name, ...(digest !== null && { digest }) }));
  const policy = {
    ...aPolicy({ sources, handle: { signal: { process: 'nginx' } } }),
    status: {
      stableRevision: stable.name,
      revisions: [stable, ...failed.map(({ content }) => content)].map((it) => ({
        name: it.name,
        sources: refs(it),
      })),
      quarantined: failed.map(({ content, reason }) => ({
        revision: content.name,
        at: '2026-12-22T00:00:00Z',
        reason,
        message: '',
      })),
    },
  };
  const reading: Reading = {
    kind: 'present',
    revision: live,
    observed: [],
    changedBy: null,
    editedAt: new Map(),
  };
  const next = renewalFirst(policy, [], reading, { reading, contents: [stable] });
  return {
    revision: next.reading.kind === 'present' ? next.reading.revision.name : null,
    isRenewal: next.isRenewal,
    contents: next.contents,
  };
}

test('a renewed certificate goes out beside the last good config, while a bad edit is in quarantine', () => {
  const failed = [{ content: made('bad', 'may'), reason: 'MemberRefused' }];
  const { revision, isRenewal, contents } = nextOf(made('bad', 'august'), failed);
  assert.deepEqual([revision, isRenewal], [made('good', 'august').name, true]);
  assert.deepEqual(contents.at(-1)?.content, made('good', 'august').content);
});

test('an edit alone is an edit', () => {
  const { revision, isRenewal } = nextOf(made('next', 'may'));
  assert.deepEqual([revision, isRenewal], [made('next', 'may').name, false]);
});

for (const [reason, why] of [
  ['Undone', 'a person took back'],
  ['MemberRefused', 'failed beside two certificates'],
] as const)
  test(`an edit that ${why} stays in quarantine beside the next certificate`, () => {
    const tries = [made('bad', 'march'), made('bad', 'april')].slice(reason === 'Undone' ? 1 : 0);
    const failed = tries.map((content) => ({ content, reason }));
    assert.equal(nextOf(made('bad', 'may'), failed).revision, made('bad', 'april').name);
  });
