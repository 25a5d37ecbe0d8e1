/**
 * `make suite NAME=mutants`: Stryker changes the planner in one small way at a time, and checks
 * that a test fails. ONLY has words, of which a file's path must contain one.
 */

import { globSync } from 'node:fs';

const words = (process.env.ONLY ?? '').split(' ').filter((word) => word !== '');
const files = globSync('operator/plan/**/*.ts').filter(
  (file) =>
    !file.endsWith('.test.ts') && (words.length === 0 || words.some((word) => file.includes(word))),
);
if (files.length === 0)
  throw new Error(`No file in operator/plan matches ONLY=${process.env.ONLY}`);

const test =
  'node --test --test-isolation=none --test-force-exit --test-reporter=dot --import=./test/setup.ts';

export default {
  mutate: files,
  testRunner: 'command',
  // The quick tests run first: the first failure ends the run for a mutant.
  commandRunner: {
    // A mutant may allocate without end. The limit of 3 GB ends it before the kernel ends other
    // programs.
    command: `ulimit -d 3000000 && ${test} 'test/node-only/scenarios/*.test.ts' && ${test} 'operator/plan/**/*.test.ts' && node test/node-only/mutants/short-simulation.ts`,
  },
  timeoutMS: 30_000,
  reporters: ['clear-text', 'progress-append-only'],
  // Mark a mutant that changes no behaviour in the code:
  // `// Stryker disable next-line EqualityOperator: the reason`.
  thresholds: { high: 95, low: 90, break: 90 },
  tempDirName: 'dist/stryker',
  ignorePatterns: ['/dist'],
  // Node does not check types. Stryker would read tsconfig.json with an API that TypeScript 7 does
  // not have.
  disableTypeChecks: false,
  tsconfigFile: '',
};
