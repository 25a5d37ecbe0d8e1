/**
 * Checks a config edit with a command that the user did not write. It comes from a profile, which
 * is what we know about a program such as nginx.
 * Such a command is a guess: the image may lack the program, or a quota may refuse the pod. A wrong
 * guess must not block an edit. So a failure counts only if the stable config passes the same
 * check.
 */

import type { Checker } from '../../crds/preflight.ts';
import type { RevisionContent } from '../sources/content.ts';
import { refusalIn } from '../workloads/jobs.ts';
import { type Check, type CheckVerdict, PASSED } from './checker-job.ts';

export type Guess = { readonly command: Checker; readonly stable: RevisionContent };

/** The two checks run one after the other. */
export function createGuessedCheck(editCheck: Check, stableCheck: Check): Check {
  let editFailure: CheckVerdict | null = null;
  let result: CheckVerdict | null = null;

  const poll = async (): Promise<CheckVerdict> => {
    if (result !== null) return result;
    if (editFailure === null) {
      const verdict = await editCheck.poll();
      if (verdict.kind !== 'failed') return verdict;
      if (!verdict.hasRun) return PASSED;
      editFailure = verdict;
    }

    const baseline = await stableCheck.poll();
    if (baseline.kind === 'running') return baseline;
    result = baseline.kind === 'passed' ? editFailure : PASSED;
    return result;
  };

  return {
    // Without the chart's value jobGate, the operator may not create Jobs.
    poll: async () => (await poll().catch(nullIfRefused)) ?? PASSED,
    end: async () => {
      await editCheck.end().catch(nullIfRefused);
      if (editFailure !== null) await stableCheck.end().catch(nullIfRefused);
    },
  };
}

function nullIfRefused(error: unknown): null {
  if (refusalIn(error) !== null) return null;
  throw error;
}
