/**
 * Validates our manifests with the API server libraries of the oldest supported Kubernetes. Needs
 * no cluster.
 */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

const DEFINITIONS = globSync('charts/fleet-reload/definitions/*.yaml');
const options = {
  skip: spawnSync('go', ['version']).error ? 'needs Go, to build test/cluster/go/oldest' : false,
};

test(
  'the oldest Kubernetes that we support accepts our definitions and the objects of the chart',
  options,
  () => {
    assert.equal(refusals([...DEFINITIONS, 'test/on-cluster/integration/charts/default.yaml']), '');
  },
);

test(
  'it refuses a rule that costs too much, a field that it lacks, and a function that it lacks in an admission policy',
  options,
  () => {
    // Make one CRD too expensive, by replacing its CEL list of percentages with a regular
    // expression.
    const [costly] = DEFINITIONS.map((path) => readFileSync(path, 'utf8')).filter((text) =>
      text.includes('self in ["1%"'),
    );
    const errors = refusals(
      ['-'],
      `${costly?.replaceAll(/self in \["1%".*\]/g, 'self.matches("^(100|[1-9][0-9]?)%$")')}
---
apiVersion: v1
kind: Pod
metadata: { name: newer }
spec: { resources: { limits: { cpu: 1 } }, containers: [{ name: app, image: app }] }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: newer }
spec: { validations: [{ expression: isSemver(object.spec.version) }] }
`,
    );
    assert.match(
      errors,
      /^CustomResourceDefinition .*properties\[upTo\].*: estimated rule cost exceeds budget by factor of 3/m,
    );
    assert.match(errors, /^Pod newer: .*unknown field "spec.resources"$/m);
    assert.match(errors, /^ValidatingAdmissionPolicy newer: .*undeclared reference to 'isSemver'/m);
  },
);

test('that version is the one that the chart names', () => {
  const [, libraryMinor] =
    /apiextensions-apiserver v0\.(\d+)\./.exec(
      readFileSync('test/cluster/go/oldest/go.mod', 'utf8'),
    ) ?? [];
  const [, chartMinor] =
    /^kubeVersion: ">=1\.(\d+)\./m.exec(readFileSync('charts/fleet-reload/Chart.yaml', 'utf8')) ??
    [];
  assert.ok(libraryMinor);
  assert.equal(libraryMinor, chartMinor);
});

/** Returns the validation errors for these files. The path `-` reads `input`. */
function refusals(paths: readonly string[], input = ''): string {
  const { status, stdout, stderr } = spawnSync('test/cluster/go-tool.sh', ['oldest', ...paths], {
    input,
    encoding: 'utf8',
  });
  assert.equal(status, 0, stderr);
  return stdout;
}
