import { KubeError } from '../../lib/kube/errors.ts';
import { describeError } from '../terminal/outcome.ts';

/** `wrong`: what is, and what to change; null where all is well. `unknown`: we may not look, or cannot tell, which is no fault. */
export type Finding = { readonly title: string; readonly problem: string | null; readonly unknown?: true };

/** `look` answers what is wrong. Where the API server says no, nothing is known. */
export async function runCheck(title: string, findProblem: () => Promise<string | null>): Promise<Finding> {
  try {
    return { title, problem: await findProblem() };
  } catch (error) {
    if (!(error instanceof KubeError) || error.reason === 'UnknownKind') return { title, problem: describeError(error) };
    return { title, problem: describeError(error), unknown: true };
  }
}

/** `✓ what`, `✗ what: …`, `? what: …`. */
export function renderFinding({ title, problem, unknown }: Finding): string {
  if (problem === null) return `✓ ${title}\n`;
  return `${unknown ? '?' : '✗'} ${title}: ${problem}\n`;
}
