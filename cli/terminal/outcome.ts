import { KubeError } from '../../lib/kube/errors.ts';

/**
 * The result of a command. Exit codes: 0 done; 1 failed or refused; 2 the files or the command line are wrong; 3 done, but nothing checks
 * that the apps load an edit. `stderr` has one message an entry.
 */
export type Outcome = { readonly exitCode: 0 | 1 | 2 | 3; readonly stdout: string; readonly stderr: readonly string[] };

export function done(stdout: string): Outcome {
  return { exitCode: 0, stdout: withNewline(stdout), stderr: [] };
}

export function refused(message: string): Outcome {
  return { exitCode: 1, stdout: '', stderr: [message] };
}

export function misused(message: string): Outcome {
  return { exitCode: 2, stdout: '', stderr: [message] };
}

/** The command line is wrong, or a file that it names. The command prints the message and exits with 2. */
export class Misuse extends Error {}

function withNewline(text: string): string {
  return text === '' || text.endsWith('\n') ? text : `${text}\n`;
}

/** One sentence about an error, for the user. */
export function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (!(error instanceof KubeError)) return error.message;
  if (error.reason === 'UnknownKind')
    return 'the API server does not know the kinds of Fleet Reload: install its CRDs, or choose another --context';
  if (error.status === null) return `the API server does not answer: ${error.message.replace(/^.*?: (no answer: )?/, '')}`;
  return withoutRequest(error.message);
}

/** Shortens `GET /api/v1/pods: 403 Forbidden: pods is forbidden` to `pods is forbidden`. */
export function withoutRequest(message: string): string {
  return message.replace(/^[A-Z]+ \S+: (\d+ \w+: )?/, '');
}
