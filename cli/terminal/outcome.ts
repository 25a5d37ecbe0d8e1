/** How a command ends: 0 done, 1 failed or refused, 2 the files or the command line are wrong, 3 done, and nothing proves that apps took it. `said` is for people, on stderr. */
export type Outcome = { readonly exitCode: 0 | 1 | 2 | 3; readonly stdout: string; readonly said: readonly string[] };

export function done(stdout: string): Outcome {
  return { exitCode: 0, stdout: ended(stdout), said: [] };
}

export function refused(message: string): Outcome {
  return { exitCode: 1, stdout: '', said: [message] };
}

export function misused(message: string): Outcome {
  return { exitCode: 2, stdout: '', said: [message] };
}

/** Thrown where the command line, or a file that it names, is wrong: in words, and ends as `misused`. */
export class Misuse extends Error {}

function ended(text: string): string {
  return text === '' || text.endsWith('\n') ? text : `${text}\n`;
}
