import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outageOf, refusalOf } from '../../lib/kube/errors.ts';
import { describeError, suggestName } from './outcome.ts';

const PATCH =
  'PATCH /apis/fleetreload.dev/v1alpha1/namespaces/shop/reloads/web-7?fieldManager=kubectl-reload';
const status = (code: number, reason: string, message: string) => ({
  kind: 'Status' as const,
  code,
  reason,
  message,
  details: { name: 'web-7' },
});

for (const [error, expected, why] of [
  [
    refusalOf(
      PATCH,
      403,
      status(
        403,
        'Forbidden',
        'reloads.fleetreload.dev "web-7" is forbidden: User "bob" cannot patch it',
      ),
    ),
    'reloads.fleetreload.dev "web-7" is forbidden: User "bob" cannot patch it',
    "the API server's message is shown unchanged",
  ],
  [
    outageOf(PATCH, new Error('connect ECONNREFUSED 127.0.0.1:1')),
    'the API server does not answer: connect ECONNREFUSED 127.0.0.1:1',
    'the connection is refused',
  ],
  [
    refusalOf('GET /apis/fleetreload.dev/v1alpha1/reloads', 404, null),
    'the API server does not know the kinds of Fleet Reload: install its CRDs, or choose another --context',
    'a 404 usually means the wrong cluster',
  ],
  [
    new Error('there is no namespace shop'),
    'there is no namespace shop',
    'a plain error keeps its message',
  ],
] as const)
  test(`${expected}: ${why}`, () => assert.equal(describeError(error), expected));

for (const [typed, names, expected, why] of [
  ['wbe', ['api', 'web'], ': did you mean web?', 'two letters are swapped'],
  [
    'chekout',
    ['checkout', 'checkout-api'],
    ': did you mean checkout?',
    'a letter is missing, and the closest name is suggested',
  ],
  [
    'webb',
    ['webs', 'web'],
    ': did you mean web?',
    'only one of two equally close names is suggested',
  ],
  ['nobody', ['web'], '', 'no name is similar'],
  ['a', ['xyz'], '', 'a single letter does not match an unrelated name'],
  ['web', [], '', 'there are no names to suggest'],
] as const)
  test(`${typed}${expected || ' has no close match'}: ${why}`, () =>
    assert.equal(suggestName(typed, names), expected));
