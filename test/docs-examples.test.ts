/** Validates the manifests of our kinds in the docs against their schemas, without a cluster. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { z } from 'zod';
import { unknownFields } from '../cli/manifests/files.ts';
import { lintFiles } from '../cli/manifests/lint.ts';
import { ExternalConfig } from '../crds/external-config.ts';
import { ReloadClassSpec } from '../crds/reload-policy.ts';
import { ReloadRequest } from '../crds/reload-request.ts';
import { examples } from './support/pages.ts';

const manifests = examples();

for (const { page, line, text } of manifests)
  test(`the example in ${page}:${line} is valid and has no unknown fields`, () => {
    const at = `${page}:${line}`;
    if (/^kind: ReloadPolicy$/m.test(text))
      assert.deepEqual(lintFiles([{ name: at, text }]).stderr, []);
    for (const document of parseAllDocuments(text)) {
      const object = document.toJS() as {
        readonly kind?: string;
        readonly metadata?: object;
        readonly spec?: unknown;
      };
      const schema = {
        ReloadRequest,
        ExternalConfig,
        ReloadClass: z.object({ spec: ReloadClassSpec }),
      }[object.kind ?? ''];
      if (schema === undefined) continue;
      const { data, error } = schema.safeParse({
        ...object,
        metadata: { name: 'x', uid: 'x', resourceVersion: '0', ...object.metadata },
      });
      assert.deepEqual(
        error?.issues.map(({ path, message }) => `${at}: ${path.join('.')}: ${message}`) ?? [],
        [],
      );
      assert.deepEqual(unknownFields(object.spec, data?.spec, 'spec'), []);
    }
  });

test('examples are found: a class, a policy in a heredoc, and a ReloadRequest', () => {
  const found = (page: string, kind: RegExp) =>
    manifests.some((it) => it.page === page && kind.test(it.text));
  assert.ok(found('docs/guides/classes.md', /^kind: ReloadClass$/m));
  assert.ok(found('docs/guides/reloadpolicy.md', /^kind: ReloadPolicy$/m));
  assert.ok(found('docs/guides/rollouts.md', /^kind: ReloadRequest$/m));
});
