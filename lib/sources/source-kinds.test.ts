import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BACKUP_EXCLUSIONS } from './backup-labels.ts';
import { labelsForCopy, ownBytes } from './source-kinds.ts';

for (const [text, encoding, bytes] of [
  ['', 'utf8', ''],
  ['key: värde 語\r\n', 'utf8', 'key: värde 語\r\n'],
  ['/wABAg==', 'base64', Buffer.from([255, 0, 1, 2]).toString('latin1')],
] as const) {
  test(`${JSON.stringify(text)} as ${encoding} is copied exactly into its own buffer`, () => {
    const own = ownBytes(text, encoding);
    assert.equal(own.toString(encoding === 'utf8' ? 'utf8' : 'latin1'), bytes);
    assert.equal(own.buffer.byteLength, own.length);
  });
}

test('a copy keeps user labels and drops tool labels, unless a rule overrides that', () => {
  const userLabels = {
    team: 'shop',
    owner: 'alice',
    'app.kubernetes.io/name': 'web',
    'example.com/cost-center': '42',
  };
  const toolLabels = {
    'app.kubernetes.io/instance': 'shop',
    'app.kubernetes.io/part-of': 'argocd',
    'argocd.argoproj.io/secret-type': 'cluster',
    'kustomize.toolkit.fluxcd.io/name': 'apps',
    'applyset.kubernetes.io/part-of': 'applyset-1',
    'helm.sh/chart': 'web-1.0',
    grafana_dashboard: 'shop',
    load_me: 'true',
  };
  assert.deepEqual(labelsForCopy('ConfigMap', { ...userLabels, ...toolLabels }, []), userLabels);
  // `key` is always copied, `key-` is never copied, and `key=value` is added if it is missing.
  const rules = ['load_me', 'owner-', 'team=none', 'tier=config'];
  assert.deepEqual(
    labelsForCopy('ConfigMap', { team: 'shop', owner: 'alice', load_me: '1' }, rules),
    {
      team: 'shop',
      load_me: '1',
      tier: 'config',
    },
  );
});

test('the copy of a Secret has only the backup exclusions, and the labels that a rule names', () => {
  const labels = { team: 'shop', owner: 'alice', 'unknown.example/load': 'cluster' };
  assert.deepEqual(labelsForCopy('Secret', labels, []), BACKUP_EXCLUSIONS);
  assert.deepEqual(labelsForCopy('Secret', labels, ['team=none', 'owner', 'tier=config']), {
    ...BACKUP_EXCLUSIONS,
    team: 'shop',
    owner: 'alice',
    tier: 'config',
  });
});
