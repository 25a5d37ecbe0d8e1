import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { shrinkManagedFields } from './managed-fields.ts';

const strip = (text: string) => shrinkManagedFields(Buffer.from(text)).toString();

test('only the managedFields of both objects are removed, whatever they contain', () => {
  const lastApplied = JSON.stringify({ managedFields: ['in an annotation'] });
  const review = (managedFields: unknown[], spec: unknown) => {
    const object = { metadata: { annotations: { lastApplied }, managedFields }, spec };
    return JSON.stringify({ object, oldObject: object });
  };
  fc.assert(
    fc.property(fc.array(fc.jsonValue()), fc.jsonValue(), (entries, spec) => {
      assert.equal(strip(review([']\\', '"[', ...entries], spec)), review([], spec));
    }),
  );
});

test('a text that ends inside the list stays malformed', () => {
  assert.throws(() => JSON.parse(strip('{"managedFields":[[]}')), SyntaxError);
});
