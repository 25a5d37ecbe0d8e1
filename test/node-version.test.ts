import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

// The images of the tests and of a release take their Node from the same line of package.json.
test('the tests run on the Node that the images have', () => {
  const { devDependencies } = JSON.parse(readFileSync('package.json', 'utf8')) as {
    readonly devDependencies: { readonly node: string };
  };
  assert.equal(
    process.versions.node,
    devDependencies.node,
    'run the tests with `make unit`, or one file with `hack/make/npm.sh node --test FILE`',
  );
});
