#!/usr/bin/env node
/** The entry point of `kubectl reload`. kubectl finds the plugin as a file `kubectl-reload` on the PATH. */

import { CommanderError } from 'commander';
import { nodeTooOld } from './node-version.ts';

const USAGE_EXIT_CODE = 2;

process.stdout.on('error', ({ code, message }: NodeJS.ErrnoException) => {
  // A reader that closes the pipe early, such as `head`, is no error.
  if (code === 'EPIPE') process.exit(0);
  console.error(`could not write the output: ${message}`);
  process.exit(1);
});

const [command, ...args] = process.argv.slice(2);

const tooOld = nodeTooOld(process.versions.node);
if (tooOld !== null) {
  console.error(tooOld);
  process.exit(USAGE_EXIT_CODE);
}

try {
  // The program is loaded after the version check. On an older Node, its imports fail with a stack trace.
  const { completeForKubectl, createProgram } = await import('./program.ts');
  if (command === '__complete') process.stdout.write(await completeForKubectl(args));
  else await createProgram().parseAsync();
} catch (error) {
  if (!(error instanceof CommanderError)) console.error(error instanceof Error ? error.message : error);
  // Commander also throws for --help, with exit code 0.
  process.exitCode = error instanceof CommanderError && error.exitCode === 0 ? 0 : USAGE_EXIT_CODE;
}
