import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { BACKUP_LABEL, withBackupAnnotations } from './backup-labels.ts';
import { labelsForCopy } from './source-kinds.ts';

for (const [key, isCopied] of [
  ['velero.io/exclude-from-backup', true],
  ['k10.kasten.io/ignore', true],
  ['example.com/skip-backup', true],
  ['backup.example.com/exclude', true],
  ['no-backup', true],
  ['backup', true],
  ['velero.io/plugin-config', false],
  ['velero.io/backup-name', false],
] as const)
  test(`a copy ${isCopied ? 'keeps' : 'lacks'} the label ${key}`, () => {
    const many = Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`a${i}`, 'x']));
    for (const kind of ['Secret', 'ConfigMap'] as const) {
      assert.equal(key in labelsForCopy(kind, { ...many, [key]: 'true' }, []), isCopied);
      assert.ok(!(key in labelsForCopy(kind, { [key]: 'true' }, [`${key}-`])));
    }
  });

test("the chart's admission policy allows the same labels", () => {
  const policy = readFileSync('charts/fleet-reload/templates/account.yaml', 'utf8');
  assert.ok(policy.includes(`"(?i)${BACKUP_LABEL.source.replaceAll('\\/', '/')}"`));
});

test('an exclusion by annotation counts as a label, unless no label could look like that', () => {
  const skip = { 'stork.libopenstorage.org/skip-resource': 'true' };
  const annotations = { ...skip, note: 'x', backup: 'not at night', 'Example.com/backup': 'no' };
  const labels = { team: 'shop' };
  assert.deepEqual(withBackupAnnotations({ labels, annotations }), { ...labels, ...skip });
});

test("a Secret's copy is excluded from backups, whatever labels the Secret has", () => {
  const velero = 'velero.io/exclude-from-backup';
  const many = Object.fromEntries(Array.from({ length: 9 }, (_, i) => [`a${i}/backup`, 'x']));
  for (const labels of [{}, { [velero]: 'false' }, many]) {
    const copied = labelsForCopy('Secret', labels, []);
    assert.equal(copied[velero], 'true');
    assert.equal(copied['stork.libopenstorage.org/skip-resource'], 'true');
  }
  assert.deepEqual(labelsForCopy('ConfigMap', {}, []), {});
});
