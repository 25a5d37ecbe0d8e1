/**
 * A profile's check command is a guess: the image may lack the program, or a quota may refuse the
 * pod. A wrong guess must hold no edit. So a failure counts only if stable passes the same check.
 */

import type { Checker } from '../../crds/preflight.ts';
import { KubeError } from '../kube/errors.ts';
import { refusalIn } from '../kube/jobs.ts';
import type { RevisionContent } from '../sources/content.ts';
import type { Check, CheckVerdict } from './checker-job.ts';

export type Guess = { readonly command: Checker; readonly stable: RevisionContent };

const PASSED: CheckVerdict = { kind: 'passed' };

/** The two checks run one after the other, in Jobs of the same name. */
export function createGuessedCheck(ofEdit: Check, ofStable: Check): Check {
  let failure: CheckVerdict | null = null;
  let result: CheckVerdict | null = null;

  const poll = async (): Promise<CheckVerdict> => {
    if (result !== null) return result;
    if (failure === null) {
      const verdict = await ofEdit.poll();
      if (verdict.kind !== 'failed') return verdict;
      if (!verdict.hasRun) return PASSED;
      failure = verdict;
    }

    const baseline = await ofStable.poll();
    if (baseline.kind === 'running') return baseline;
    result = baseline.kind === 'passed' ? failure : PASSED;
    return result;
  };

  return {
    // Without the chart's value jobGate, the operator may not create Jobs.
    poll: async () => (await poll().catch(nullIfRefused)) ?? PASSED,
    end: async () => void (await ofEdit.end().catch(nullIfRefused)),
  };
}

function nullIfRefused(error: unknown): null {
  if (error instanceof KubeError && refusalIn(error) !== null) return null;
  throw error;
}
