/** The folders crds/ and deploy/, which install Fleet Reload with kubectl alone. */

import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { KINDS } from '../../../hack/generate/crds.ts';
import { INSTALL_FILE, renderInstallFile } from '../../../hack/generate/deploy.ts';
import { applyDefinitions } from '../../support/definitions.ts';
import { kubectl } from '../../support/kubectl.ts';

test('`kubectl apply -f crds/` applies all CRDs, and nothing else', async () => {
  // Other tests use the CRDs at the same time, so the client-side apply is a dry run.
  await applyDefinitions();
  const applied = await kubectl(['apply', '-f', 'crds/', '--dry-run=server', '-o', 'name']);
  assert.deepEqual(
    applied.trim().split('\n').toSorted(),
    KINDS.map(
      ({ plural }) => `customresourcedefinition.apiextensions.k8s.io/${plural}.fleetreload.dev`,
    ).toSorted(),
  );
});

test('deploy/install.yaml is the chart with its default values', () => {
  const helm = process.env['HELM'] || 'helm';
  const isCurrent = readFileSync(INSTALL_FILE, 'utf8') === renderInstallFile(helm);
  assert.ok(isCurrent, `deploy/install.yaml is stale. Run: HELM=${helm} make generate`);
});

test('deploy/ has the default class, and no CRD, Secret, Job or mark of Helm', async () => {
  const objects = await kubectl(['kustomize', 'deploy/']);
  assert.match(objects, /^kind: ReloadClass$/m);
  assert.doesNotMatch(objects, /^kind: (CustomResourceDefinition|ConfigMap|Secret|Job)$/m);
  assert.doesNotMatch(objects, /managed-by: Helm|helm\.sh\//);
});

test('two lines of deploy/kustomization.yaml set all images', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'deploy-'));
  t.after(() => rmSync(folder, { recursive: true }));
  cpSync('deploy', folder, { recursive: true });
  const sidecar = `example.com/sidecar@sha256:${'0'.repeat(64)}`;
  const file = join(folder, 'kustomization.yaml');
  const edited = readFileSync(file, 'utf8')
    .replace(/- operator=.*/, '- operator=example.com:5000/operator:1')
    .replace(/- sidecar=.*/, `- sidecar=${sidecar}`);
  writeFileSync(file, edited);
  assert.deepEqual((await kubectl(['kustomize', folder])).match(/\S*image[:=].*/g)?.toSorted(), [
    `--sidecar-image=${sidecar}`,
    'image: example.com:5000/operator:1',
    'image: example.com:5000/operator:1',
  ]);
});
