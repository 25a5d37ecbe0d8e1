/**
 * A guessed check runs a command that the user did not write. The guess may be wrong, so a failure
 * counts only if the stable config passes the same check.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CheckVerdict, RUNNING } from './checker-job.ts';
import { createGuessedCheck } from './guessed-check.ts';

const PASSES = { kind: 'passed' } as const;
const CANNOT_RUN = { kind: 'failed', message: 'no pod was made' } as const;
const FAILS = { kind: 'failed', message: 'unknown directive', hasRun: true } as const;
const aCheck = (verdict: CheckVerdict) => ({
  poll: async () => verdict,
  end: async () => undefined,
});

for (const [editVerdict, stableVerdict, result, why] of [
  [FAILS, PASSES, FAILS, 'only the edit fails'],
  [FAILS, FAILS, PASSES, 'stable fails, too'],
  [CANNOT_RUN, PASSES, PASSES, 'the command has not run'],
  [FAILS, RUNNING, RUNNING, 'stable is being checked'],
] as const)
  test(`a guessed check is ${result.kind} if ${why}`, async () => {
    assert.deepEqual(
      await createGuessedCheck(aCheck(editVerdict), aCheck(stableVerdict)).poll(),
      result,
    );
  });
