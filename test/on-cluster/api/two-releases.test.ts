/**
 * Two releases manage different namespaces. Neither may block the other's operator. Only their
 * admission policies are installed.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { applyDefinitions, renderAdmissionPolicies } from '../../support/definitions.ts';
import { kubectl } from '../../support/kubectl.ts';
import { makeAnew } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

/** A Helm release of our chart. `of` is the namespace that it manages. */
type Release = { readonly name: string; readonly of: string };
const SHOP: Release = { name: 'releases-a', of: 'releases-shop' };
const BLOG: Release = { name: 'releases-b', of: 'releases-blog' };
const NAMESPACES = [SHOP.of, BLOG.of];

let rules = '';

before(async () => {
  await applyDefinitions();
  await Promise.all(NAMESPACES.map(makeAnew));
  rules = (
    await Promise.all([SHOP, BLOG].map(({ name, of }) => renderAdmissionPolicies(name, of)))
  ).join('\n---\n');
  await kubectl(['apply', '-f', '-'], rules);
});
after(async () => {
  await kubectl(['delete', '-f', '-', '--ignore-not-found'], rules);
  await kubectl(['delete', 'namespace', ...NAMESPACES, '--ignore-not-found', '--wait=false']);
});

test("each operator can create rollout records in its own namespaces, but not in the other one's", async () => {
  // New admission policies take a moment to become active.
  for (const { of } of [SHOP, BLOG])
    await until(`nobody makes a record in ${of}`, async () =>
      REFUSED.test(await tryCreateRecord(of, 'somebody')),
    );
  assert.equal(await tryCreateRecord(SHOP.of, accountOf(SHOP)), '');
  assert.equal(await tryCreateRecord(BLOG.of, accountOf(BLOG)), '');
  assert.match(await tryCreateRecord(BLOG.of, accountOf(SHOP)), REFUSED);
});

const REFUSED = /only the operator can create a Reload/;
const accountOf = ({ name }: Release) => `system:serviceaccount:${name}:${name}-fleet-reload`;

/** Tries to create a record, bypassing RBAC. Returns the error, or an empty string on success. */
async function tryCreateRecord(namespace: string, by: string): Promise<string> {
  const spec = {
    policy: 'web',
    revision: '3f2a9c01d2e4b6a8',
    rollout: 1,
    reason: 'the sources changed',
  };
  const record = {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'Reload',
    metadata: { name: 'web-1' },
    spec,
  };
  const as = ['--as', by, '--as-group', 'system:masters'];
  return await kubectl(
    ['create', '--dry-run=server', '-n', namespace, ...as, '-f', '-'],
    JSON.stringify(record),
  ).then(
    () => '',
    (error: Error) => error.message,
  );
}
