/** An app's HTTP answer explains a refusal. It is not quoted if the app can read a Secret. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { createRedactor } from './redactor.ts';

const policy = (source: object) => ({ spec: { sources: [source] } }) as unknown as ReloadPolicy;

test('an answer is quoted only if the pod has a known policy, and neither pod nor policies use a Secret', () => {
  const redacted = (...selecting: readonly ReloadPolicy[]) => redactedFor({}, ...selecting);
  const redactedFor = (pod: object, ...selecting: readonly ReloadPolicy[]) => {
    const policies = {
      get: (key: string) => ({ kind: 'policy', policy: selecting[Number(key)] }),
      list: () => selecting,
    };
    const watches = {
      podAt: () => pod,
      policiesOf: () => selecting.map((_, i) => String(i)),
      policies,
    };
    return createRedactor(watches as unknown as Parameters<typeof createRedactor>[0], {
      now: () => 0,
    })('u', 'POST :80/ answered 500: ⟦hunter2⟧');
  };
  const [plain, secret] = [
    policy({ configMap: { name: 'web' } }),
    policy({ secret: { name: 'db' } }),
  ];
  assert.equal(redacted(plain), 'POST :80/ answered 500: hunter2');
  assert.equal(
    redactedFor({ refersTo: ['Secret/db'] }, plain),
    'POST :80/ answered 500: …',
    'a Secret that no policy names',
  );
  for (const selecting of [[secret], [plain, secret], []])
    assert.equal(redacted(...selecting), 'POST :80/ answered 500: …');
});

test('with a thousand policies, only the first hundred refusals of a flood in one namespace are quoted', () => {
  const entry = { kind: 'policy', policy: policy({ configMap: { name: 'web' } }) };
  const policies = { get: () => entry, list: () => Array(1_000).fill(entry) };
  const watches = {
    podAt: (namespace: string) => ({ namespace }),
    policiesOf: () => ['web'],
    policies,
  };
  const redact = createRedactor(watches as unknown as Parameters<typeof createRedactor>[0], {
    now: () => 0,
  });
  const isQuoted = (namespace: string) =>
    redact(namespace, 'POST :80/ answered 500: ⟦why⟧').endsWith('why');
  // A namespace may make a burst of 100,000 comparisons, and each refusal costs one for each
  // policy.
  assert.equal(Array<string>(500).fill('flood').filter(isQuoted).length, 100);
  assert.ok(isQuoted('shop'));
});
