import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { definition } from '../../crds/structural.ts';
import { KINDS } from '../generate/crds.ts';
import { plainManifests } from './packages.ts';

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
