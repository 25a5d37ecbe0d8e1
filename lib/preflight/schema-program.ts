/**
 * The program that `validateInChildProcess` runs: it reads sources and schemas on stdin, and writes
 * what is wrong to stdout.
 */

import { setPriority } from 'node:os';
import { text } from 'node:stream/consumers';
import { faultsBySchema, type SchemaInput } from './schema-faults.ts';

// Run at a lower priority, so that a slow schema does not starve the operator.
setPriority(10);
const input = JSON.parse(await text(process.stdin)) as SchemaInput;
process.stdout.write(JSON.stringify(faultsBySchema(input)));
