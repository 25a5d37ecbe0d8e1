import { KubeError } from '../../lib/kube/errors.ts';
import { describeError } from '../terminal/outcome.ts';

/**
 * The result of one check. `problem` says what is wrong and what to change, and is null if the check passed. With `unknown`, the check
 * could not decide, and does not count as failed.
 */
export type Finding = { readonly title: string; readonly problem: string | null; readonly unknown?: true };

/** `findProblem` returns the problem, or null. An error of the API server makes the finding unknown, unless the kind is missing. */
export async function runCheck(title: string, findProblem: () => Promise<string | null>): Promise<Finding> {
  try {
    return { title, problem: await findProblem() };
  } catch (error) {
    if (!(error instanceof KubeError) || error.reason === 'UnknownKind') return { title, problem: describeError(error) };
    return { title, problem: describeError(error), unknown: true };
  }
}

/** Renders `✓ title`, `✗ title: problem` or `? title: problem`. */
export function renderFinding({ title, problem, unknown }: Finding): string {
  if (problem === null) return `✓ ${title}\n`;
  return `${unknown ? '?' : '✗'} ${title}: ${problem}\n`;
}
