/**
 * Checks that zod refuses a bad policy as the API server does. In BAD_POLICIES, `says` has the API
 * server's error lines.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { BAD_POLICIES, GOOD_SPEC } from './fixtures/bad-policies.ts';
import { checkExpressions } from './re2.ts';
import { ReloadPolicy, ReloadPolicySpec } from './reload-policy.ts';
import { sourcesOf } from './source.ts';

const CheckedSpec = ReloadPolicySpec.superRefine(checkExpressions);

for (const { title, spec, says } of BAD_POLICIES) {
  test(`zod refuses at the same field as the API server: ${title}`, () => {
    const refused = CheckedSpec.safeParse({ ...parse(GOOD_SPEC), ...parse(spec) });
    const [line = ''] = says;
    const path = line.slice(0, line.indexOf(':'));
    const found = refused.error?.issues.map((issue) => pathOf(issue.path)) ?? [];
    // For a duplicate, zod reports the list and the API server reports the entry.
    assert.ok(
      found.some((it) => it === path || (line.includes('Duplicate') && path.startsWith(`${it}[`))),
      `${line}\nzod: ${found.join(', ')}`,
    );
  });

  const sentence = findRuleMessage(says);
  if (sentence)
    test(`zod says the same sentence as the API server: ${title}`, () => {
      const refused = CheckedSpec.safeParse({ ...parse(GOOD_SPEC), ...parse(spec) });
      assert.deepEqual(
        refused.error?.issues.map(({ message }) => message),
        [sentence],
      );
    });
}

test('parsing a policy keeps unknown metadata fields and drops unknown spec fields', () => {
  const policy = ReloadPolicy.parse({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: {
      name: 'checkout',
      namespace: 'shop',
      uid: 'u',
      resourceVersion: '1',
      managedFields: [],
    },
    spec: { ...parse(GOOD_SPEC), later: true },
  });
  assert.deepEqual(policy.metadata.managedFields, []);
  assert.equal('later' in policy.spec, false);
});

test('sources are read as one list of kinds, in the order of the policy', () => {
  const spec = ReloadPolicySpec.parse({
    ...parse(GOOD_SPEC),
    sources: [
      { secret: { name: 'tls', keys: ['tls.crt'], optional: true } },
      { configMap: { name: 'config' } },
    ],
  });
  assert.deepEqual(sourcesOf(spec.sources), [
    { kind: 'Secret', name: 'tls', keys: ['tls.crt'], optional: true },
    { kind: 'ConfigMap', name: 'config', keys: null, optional: false },
  ]);
});

/** `['waves', 0, 'upTo']` → `spec.waves[0].upTo`, and a map's entry as the API server writes it. */
function pathOf(path: readonly PropertyKey[]): string {
  const steps = path.map((step, i) =>
    typeof step === 'number' || path[i - 1] === 'matchLabels'
      ? `[${String(step)}]`
      : `.${String(step)}`,
  );
  return `spec${steps.join('')}`;
}

/** The message of one of our own rules, or null for a built-in message of the API server. */
function findRuleMessage([line = '', ...more]: readonly string[]): string | null {
  if (more.length > 0) return null;
  const [, message = ''] =
    /^[^:]+: Invalid value: (?:"(?:[^"\\]|\\.)*": |-?[0-9]+: )?(?:error .* evaluating rule: )?(.*)$/.exec(
      line,
    ) ?? [];
  return message === '' || message.includes(' in body ') ? null : message;
}
