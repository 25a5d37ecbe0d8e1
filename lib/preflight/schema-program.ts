/** The program that `judgeApart` runs: it reads sources and schemas on stdin, and writes what is wrong to stdout. */

import { setPriority } from 'node:os';
import { text } from 'node:stream/consumers';
import { faultsBySchema, type Question } from './schema-faults.ts';

// The leader goes first, where both want the CPU.
setPriority(10);
const question = JSON.parse(await text(process.stdin)) as Question;
process.stdout.write(JSON.stringify(faultsBySchema(question)));
