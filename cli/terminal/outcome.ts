/** The result of a command (exit code, stdout and stderr), and the words for its errors. */

import { AccessError, KubeError, sayNetworkError } from '../../lib/kube/errors.ts';
import { Problem } from '../../lib/text/problem.ts';

/**
 * The result of a command. Exit codes: 0 done; 1 failed or refused; 2 the files or the command line
 * are wrong; 3 done, but nothing checks that the apps load an edit. Only `wait` uses 4 to 8. Each
 * entry of `stderr` is one message.
 */
export type Outcome = {
  readonly exitCode: 0 | 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8;
  readonly stdout: string;
  readonly stderr: readonly string[];
};

export function done(stdout: string, ...stderr: readonly string[]): Outcome {
  return {
    exitCode: 0,
    stdout: stdout === '' || stdout.endsWith('\n') ? stdout : `${stdout}\n`,
    stderr,
  };
}

export function refused(
  message: string | readonly string[],
  exitCode: Outcome['exitCode'] = 1,
): Outcome {
  return { exitCode, stdout: '', stderr: [message].flat() };
}

export function misused(message: string | readonly string[]): Outcome {
  return refused(message, 2);
}

/**
 * The command line is wrong, or a file that it names. The command prints the message and exits with
 * 2.
 */
export class Misuse extends Error {}

/** For `.catch`, where a command goes on after an error and shows it to the user. */
export function toProblem(error: unknown): Problem {
  return new Problem(describeError(error));
}

/** One sentence about an error, for the user. */
export function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (!(error instanceof KubeError)) return error.message;
  if (error.reason === 'UnknownKind')
    return 'the API server does not know the kinds of Fleet Reload: install its CRDs, or choose another --context';
  const mistake = describeKubeconfigMistake(error);
  if (mistake !== null) return mistake;
  if (error.status !== null) return error.summary;
  if (error.cause instanceof AccessError) return error.cause.message;
  const why = error.cause === undefined ? error.summary : sayNetworkError(error.cause);
  return `the API server does not answer: ${why}`;
}

/** OpenSSL's codes for a certificate that no trusted CA has signed. */
const UNKNOWN_CA = new Set([
  'CERT_SIGNATURE_FAILURE',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);

/** Whether the CA or the login is wrong. A retry does not help then. */
export function isKubeconfigMistake(error: unknown): boolean {
  return error instanceof KubeError && describeKubeconfigMistake(error) !== null;
}

function describeKubeconfigMistake({ reason, cause }: KubeError): string | null {
  if (reason === 'Unauthorized')
    return 'the API server does not accept your login: log in again, or check the user in the kubeconfig';
  if (UNKNOWN_CA.has(reason))
    return `the API server's certificate is not signed by the kubeconfig's CA (${sayNetworkError(cause)}): check certificate-authority-data in the kubeconfig`;
  if (!(cause instanceof AccessError) || cause.part !== 'credentials') return null;
  const { syscall, path } = cause.cause as NodeJS.ErrnoException;
  // The code cannot tell the two apart: one unreadable folder on the PATH turns ENOENT into EACCES.
  return syscall?.startsWith('spawn')
    ? `the kubeconfig's login program ${path} is missing or cannot be run: install it, or correct exec.command`
    : `the credentials cannot be read: ${cause.message.trim()}`;
}

/** The largest edit distance of a suggestion. The limit is lower for short names. */
const MAX_DISTANCE = 3;

/** Returns `: did you mean web?` if a name is close to the typed one, else an empty string. */
export function suggestName(typed: string, names: readonly string[]): string {
  const max = Math.min(MAX_DISTANCE, Math.ceil(typed.length / 3));
  const [nearest] = names
    .map((name) => ({ name, edits: editDistance(typed, name) }))
    .filter(({ edits }) => edits <= max)
    .toSorted((a, b) => a.edits - b.edits || a.name.localeCompare(b.name));
  return nearest ? `: did you mean ${nearest.name}?` : '';
}

/** The edit distance: the number of insertions, deletions, replacements and swaps of neighbours. */
function editDistance(a: string, b: string): number {
  const rows: number[][] = [Array.from({ length: b.length + 1 }, (_, j) => j)];
  const at = (i: number, j: number) => rows[i]?.[j] ?? Number.POSITIVE_INFINITY;
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    rows.push(row);
    for (let j = 1; j <= b.length; j++) {
      const replaced = at(i - 1, j - 1) + (a[i - 1] === b[j - 1] ? 0 : 1);
      const swapped =
        a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
          ? at(i - 2, j - 2) + 1
          : Number.POSITIVE_INFINITY;
      row.push(Math.min(at(i - 1, j) + 1, at(i, j - 1) + 1, replaced, swapped));
    }
  }
  return at(a.length, b.length);
}
