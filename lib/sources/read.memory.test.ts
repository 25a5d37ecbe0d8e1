import assert from 'node:assert/strict';
import { test } from 'node:test';
import { heldBytes } from '../../test/support/held-bytes.ts';
import { extra, start, web } from './testing/a-reader.ts';

// Each source has 1 MB. Four of them fit into a revision, and ten do not.
for (const [count, what] of [
  [4, 'made a revision'],
  [10, 'were too large for a revision'],
] as const)
  test(`sources that ${what} are freed when they are removed from the policy`, async () => {
    const { edit, read } = start();
    const megabyte = 'x'.repeat(1_000_000);
    const large = Array.from({ length: count }, (_, i) => ({ ...web, name: `large-${i}` }));
    edit('web', { a: '1' });
    const before = heldBytes();
    for (let i = 0; i < 10; i++) {
      for (const { name } of large) edit(name, { a: megabyte });
      await read(web, ...large, { ...extra, name: `extra-${i}` });
      await read(web);
    }
    // A WeakRef keeps its object until the turn ends.
    await new Promise(setImmediate);
    const grownMb = (heldBytes() - before) / 1e6;
    assert.ok(grownMb < 20, `${grownMb} MB`);
    assert.equal((await read(web)).kind, 'present');
  });
