/**
 * Tests which revision rolls out next if the sources have both a person's edit and a renewed
 * certificate. Certificates are named by month. An edit is *spent* if it has no try left. It then
 * takes the name of its last failed revision, so that it stays in quarantine.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import type { Failure } from '../../../lib/model/reasons.ts';
import { type RevisionContent, revisionOf } from '../../../lib/sources/content.ts';
import { renewalFirst } from './renewal-first.ts';

/** A revision with a hand-written ConfigMap and an automatically renewed certificate. */
function aRevision(config: string, certificate: string): RevisionContent {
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

const stable = aRevision('good', 'may');

function chooseNextRevision(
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

test('a renewed certificate rolls out with the last good config while a bad edit is in quarantine', () => {
  const failed = [{ content: aRevision('bad', 'may'), reason: 'PodRefused' }] as const;
  const { revision, isRenewal, content } = chooseNextRevision(aRevision('bad', 'august'), failed);
  assert.deepEqual([revision, isRenewal], [aRevision('good', 'august').name, true]);
  assert.deepEqual(content, aRevision('good', 'august').content);
});

test('a config edit without a new certificate is not a renewal', () => {
  const { revision, isRenewal } = chooseNextRevision(aRevision('next', 'may'));
  assert.deepEqual([revision, isRenewal], [aRevision('next', 'may').name, false]);
});

for (const [reason, why] of [
  ['Undone', 'a user rolled back'],
  ['PodRefused', 'failed with two different certificates'],
] as const)
  test(`an edit that ${why} stays in quarantine after the next renewal`, () => {
    const tries = [aRevision('bad', 'march'), aRevision('bad', 'april')].slice(
      reason === 'Undone' ? 1 : 0,
    );
    const failed = tries.map((content) => ({ content, reason }));
    const { revision, isSpent } = chooseNextRevision(aRevision('bad', 'may'), failed);
    assert.deepEqual([revision, isSpent], [aRevision('bad', 'april').name, true]);
  });
