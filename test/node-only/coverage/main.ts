/**
 * Says how many real pods a policy can manage: `managed 165 of 171`, and what the others lack.
 *
 *     node test/node-only/coverage/main.ts [FILE]     FILE has shapes as test/node-only/coverage/pods.json has them, which is the default
 */

import { readFileSync } from 'node:fs';
import { cover, type Shape } from './coverage.ts';

const file = process.argv[2] ?? `${import.meta.dirname}/pods.json`;
const shapes = JSON.parse(readFileSync(file, 'utf8')) as readonly Shape[];
const covered = await Promise.all(shapes.map(cover));
for (const { id, missing } of covered) if (missing !== null) console.log(`${id}  ${missing}`);
console.log(
  `managed ${covered.filter(({ missing }) => missing === null).length} of ${covered.length}`,
);
