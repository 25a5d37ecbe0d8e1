import { KubeError } from '../../lib/kube/errors.ts';

/** How a command ends: 0 done, 1 failed or refused, 2 the files or the command line are wrong, 3 done, and nothing proves that apps took it. `said` is for people, on stderr. */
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

/** Thrown where the command line, or a file that it names, is wrong: in words, and ends as `misused`. */
export class Misuse extends Error {}

function withNewline(text: string): string {
  return text === '' || text.endsWith('\n') ? text : `${text}\n`;
}

/** What went wrong, in one sentence: the API server's own words without the request that they answer. */
export function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (!(error instanceof KubeError)) return error.message;
  if (error.reason === 'UnknownKind')
    return 'the API server does not know the kinds of Fleet Reload: install its CRDs, or choose another --context';
  if (error.status === null) return `the API server does not answer: ${error.message.replace(/^.*?: (no answer: )?/, '')}`;
  return withoutRequest(error.message);
}

/** `GET /api/v1/pods: 403 Forbidden: pods is forbidden` without the request that it answers. */
export function withoutRequest(message: string): string {
  return message.replace(/^[A-Z]+ \S+: (\d+ \w+: )?/, '');
}
