/**
 * Prints how many pod templates of real Helm charts a policy can manage, such as
 * `managed 165 of 171`, and why it cannot manage the others.
 *
 * Usage: `node test/node-only/coverage/main.ts [FILE]`. The default file is pods.json in this
 * folder, and any other file needs the same format.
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
