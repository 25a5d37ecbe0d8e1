/**
 * Tests the message for a policy that needs a permission that the operator lacks. `Sees` describes
 * what RBAC allows the operator to read.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy } from '../../report/history/testing/a-shop.ts';
import { SEES_ALL } from '../testing/all-rights.ts';
import { missingRight, type Sees } from './rights.ts';

const WITH_SECRET = {
  sources: [
    { configMap: { name: 'web', optional: false } },
    { secret: { name: 'tls', optional: true } },
  ],
};
const noSecrets = { ...SEES_ALL, secrets: (namespace: string) => namespace === 'elsewhere' };
const noNodes = { ...SEES_ALL, nodes: false };
const spreadOver = (spread: string) => ({ waves: [{ upTo: 1 }, { upTo: '100%', spread }] });

const cases: readonly (readonly [
  why: string,
  spec: object,
  sees: Sees,
  expected: RegExp | null,
])[] = [
  [
    'no right is missing with full access',
    { ...WITH_SECRET, ...spreadOver('topology.kubernetes.io/zone') },
    SEES_ALL,
    null,
  ],
  ['a policy with only ConfigMaps needs no access to Secrets', {}, noSecrets, null],
  [
    'an optional Secret still needs access to Secrets',
    WITH_SECRET,
    noSecrets,
    /not allowed to read Secrets in shop, such as the source tls: .*value secrets\.enabled$/,
  ],
  [
    'a policy that cannot read its Secrets says how to leave',
    { ...WITH_SECRET, mode: 'Leave' },
    noSecrets,
    /kubectl label namespace shop \S+=manual.*remove the label after/,
  ],
  [
    'a wave over zones needs Nodes',
    spreadOver('topology.kubernetes.io/zone'),
    noNodes,
    /not allowed to read Nodes.*topology\.kubernetes\.io\/zone.*kubernetes\.io\/hostname$/,
  ],
  [
    'a wave spread over hosts needs no Nodes, because a pod names its node',
    spreadOver('kubernetes.io/hostname'),
    noNodes,
    null,
  ],
  ['a wave that is not spread needs no Nodes', {}, noNodes, null],
];

for (const [why, spec, sees, expected] of cases)
  test(why, () => {
    const { metadata, spec: plain } = aPolicy({});
    const message = missingRight(
      {
        metadata,
        spec: { ...plain, waves: [{ upTo: '100%' }], ...spec } as unknown as typeof plain,
      },
      sees,
    );
    if (expected === null) assert.equal(message, null);
    else assert.match(message ?? '', expected);
  });
