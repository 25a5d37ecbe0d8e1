import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { definition } from '../../crds/structural.ts';
import { KINDS } from '../generate/crds.ts';
import { bundleLauncher, plainManifests } from './packages.ts';

const files = plainManifests({ operator: 'sha256:1', sidecar: 'sha256:2' }, 'example.com');

test('the plain manifests of a release name only the released images', () => {
  for (const name of ['install.yaml', 'kustomization.yaml'])
    assert.deepEqual(
      new Set(files[name]?.match(/[\w.]+\/fleet-reload-(operator|sidecar)[:@]\S+/g)),
      new Set([
        'example.com/fleet-reload-operator@sha256:1',
        'example.com/fleet-reload-sidecar@sha256:2',
      ]),
    );
});

test('crds.yaml of a release has all CRDs', () => {
  assert.deepEqual(
    new Set(parseAllDocuments(files['crds.yaml'] ?? '').map((it) => it.toJS() as unknown)),
    new Set(KINDS.map((kind) => JSON.parse(JSON.stringify(definition(kind))) as unknown)),
  );
});

test("the plugin's file runs as a program, and keeps its arguments and its exit code", async (t) => {
  const home = mkdtempSync(join(tmpdir(), 'a home-'));
  t.after(() => rmSync(home, { recursive: true }));
  const file = join(home, 'kubectl-reload');
  writeFileSync(file, await bundleLauncher(), { mode: 0o755 });

  const env = { HOME: home, PATH: dirname(process.execPath) };
  const { status, stderr } = spawnSync(file, ['no $such command'], { encoding: 'utf8', env });
  assert.match(stderr, /^error: unknown command 'no \$such command'/);
  assert.equal(status, 2);
});
