import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { INITIAL_PROGRESS, type Progress } from '../../lib/model/progress.ts';
import type { Situation } from '../../lib/model/situation.ts';
import { revisionName } from '../../lib/sources/content.ts';
import { aRestartingCluster } from '../../test/node-only/fake-cluster/index.ts';
import { acceptsUndo } from './advised-requests.ts';

function aRevision(config: string, secret: string) {
  const sources = [
    { kind: 'ConfigMap', name: 'web', digest: config },
    { kind: 'Secret', name: 'db', digest: secret },
  ] as const;
  return { name: revisionName(sources), sources };
}

const STABLE = aRevision('new', 'new');
const PROGRESS: Progress = {
  ...INITIAL_PROGRESS,
  rollout: 1,
  stable: STABLE.name,
  outcome: 'Succeeded',
};
const metadata = { name: 'web', namespace: 'shop' };
const policy = {
  metadata,
  spec: { sources: [{ configMap: { name: 'web' } }, { secret: { name: 'db' } }], handle: {} },
  status: { rollout: 1, outcome: 'Succeeded', stableRevision: STABLE.name, revisions: [STABLE] },
} as unknown as ReloadPolicy;
const MISSING = { source: { kind: 'blocked', reason: 'SourceMissing', message: 'gone' } } as const;

async function aSubject(changes: Partial<Situation>) {
  return { policy, situation: { ...(await aRestartingCluster(1)).situation(), ...changes } };
}

function rolloutFrom({ name, sources }: typeof STABLE) {
  const spec = {
    policy: 'web',
    rollout: 1,
    revision: STABLE.name,
    from: name,
    fromSources: sources,
  };
  return { metadata, spec, status: { outcome: 'Succeeded' } } as unknown as Reload;
}

for (const [history, changes, isAdvised, why] of [
  [[aRevision('old', 'new')], {}, true, 'a ConfigMap has changed'],
  [[aRevision('old', 'old')], {}, true, 'a ConfigMap and a Secret have changed'],
  [[aRevision('new', 'old')], {}, false, 'only a Secret has changed'],
  [[STABLE], {}, false, 'the content has not changed'],
  [[], {}, false, 'no Reload records the previous revision'],
  [[aRevision('old', 'old')], { freeze: 'frozen' }, false, 'it needs waves, in a freeze'],
  [[aRevision('old', 'new')], MISSING, false, 'a source is missing'],
] as const)
  test(`an undo is ${isAdvised ? 'advised' : 'not advised'} if ${why}`, async () => {
    assert.equal(
      acceptsUndo(await aSubject(changes), PROGRESS, history.map(rolloutFrom)),
      isAdvised,
    );
  });
