/**
 * `attack` itself checks that the operator does not restart or lose its Lease, and that edits in
 * another namespace, the neighbour's, are not slowed down too much. `measured()` counts those
 * edits.
 */

import { aPolicy, aSource, attack } from './attack.ts';

const POLICIES = 100;
const EDITS = 500;
/** The tenant keeps editing until this many of the neighbour's edits have rolled out. */
const NEIGHBOUR_EDITS = 7;

attack(
  "a tenant keeps editing the sources of a hundred policies: a neighbour's edits still roll out",
  async ({ tenant, measured }) => {
    const names = Array.from({ length: POLICIES }, (_, i) => `web-${i}`);
    await tenant.create(
      ...names.map((name) => aSource(`${name}-config`, { a: '0' })),
      ...names.map((name) => aPolicy(name, {})),
    );
    const before = measured();
    let edits = 0;
    const editing = Array.from({ length: 8 }, async () => {
      while (edits < EDITS || measured() < before + NEIGHBOUR_EDITS)
        await tenant.edit(`${names[edits++ % POLICIES]}-config`, { a: `${edits}` });
    });
    await Promise.all(editing);
  },
);
