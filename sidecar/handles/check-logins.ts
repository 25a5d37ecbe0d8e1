/**
 * Tells a wrong login from an edit that breaks the login. The login of `verify` is tried before and
 * after the reload:
 *
 * | before   | after    | result                                             |
 * | -------- | -------- | -------------------------------------------------- |
 * | accepted | rejected | the edit has broken the login, and is refused      |
 * | rejected | accepted | the edit has introduced the login, and is verified |
 * | rejected | rejected | the login is wrong, and the rollout waits          |
 */

import { hash } from 'node:crypto';
import { type Access, accessKeys } from '../../crds/access.ts';
import type { Assign, Handle, Verify } from '../../lib/protocol/protocol.ts';
import { Problem } from '../../lib/text/problem.ts';
import { type Failure, failedLogin, type WorkResult } from '../state/work.ts';
import type { HandleContext } from './kind.ts';
import { askApp } from './loopback.ts';
import { readMountedKeys, readMountedLogin } from './mounted-login.ts';

/** A slow app must keep most of the timeout for its reload. */
const TRIAL_SHARE_OF_TIMEOUT = 0.2;

/** The request of `verify` before a reload. Trials with one `digest` would end in the same way. */
type Trial = { readonly attempt: string; readonly digest: string; readonly isAccepted: boolean };

/** Nothing is stored on disk. After a restart of the sidecar, an edit gets one more reload. */
export function createLoginChecker() {
  let trial: Trial | null = null;
  let wrongLogin: { readonly digest: string; readonly message: string } | null = null;
  return {
    /** Returns a failure if the reload could not be verified, so that no file changes. */
    async beforeReload(assign: Assign, context: HandleContext): Promise<Failure | null> {
      const missingKey = findMissingKey(assign.handle, context.logins);
      if (missingKey !== null) return failedLogin('unavailable', missingKey);
      const logins = await Promise.all(
        listAccesses(assign.handle).map(({ auth }) => readMountedLogin(auth, context)),
      );
      const problem = logins.find((it) => it instanceof Problem);
      if (problem) return failedLogin('unavailable', problem.message);

      const { verify } = assign.handle;
      if (verify?.kind !== 'http' || !verify.access?.auth) return null;
      const digest = digestTrial(assign, verify.access, context);
      const isAccepted = await acceptsLogin(verify, verify.access, context);
      trial = { attempt: assign.attempt, digest, isAccepted };
      // The operator repeats a failed login without a limit. The app must not reload each time.
      if (isAccepted || wrongLogin?.digest !== digest) return null;
      return failedLogin('rejected', wrongLogin.message);
    },
    /** Makes a rejected login a failure of the edit, if the app accepted that login before. */
    afterVerify({ attempt }: Assign, result: WorkResult): WorkResult {
      if (result.kind !== 'failed' || trial?.attempt !== attempt) return result;
      const { login, ...failureOfEdit } = result;
      if (login !== 'rejected') return result;
      if (trial.isAccepted) return failureOfEdit;
      wrongLogin = { digest: trial.digest, message: result.message };
      return result;
    },
  };
}

/** Says which key of a login or a CA the pod has not mounted, or returns null. */
export function findMissingKey(handle: Handle, logins: string): string | null {
  const bySource = listAccesses(handle).flatMap((access) => [
    ...Map.groupBy(accessKeys(access), ({ source }) => source).values(),
  ]);
  const found = bySource.map((keys) => readMountedKeys(logins, keys));
  return found.find((it) => it instanceof Problem)?.message ?? null;
}

function listAccesses({ access, verify }: Handle): readonly Access[] {
  const ofVerify = verify?.kind === 'http' ? verify.access : undefined;
  return [access as Access | undefined, ofVerify].filter((it) => it !== undefined);
}

/** Only the status counts: the body may be right only after the reload. */
async function acceptsLogin(
  { port, path }: Extract<Verify, { kind: 'http' }>,
  access: Access,
  context: HandleContext,
): Promise<boolean> {
  const expect = { ...access.expect, jsonPath: null, matches: null };
  const request = { port, path, method: 'GET', headers: [], access: { ...access, expect } };
  const timeoutMs = context.timeoutMs * TRIAL_SHARE_OF_TIMEOUT;
  return (await askApp(request, { ...context, timeoutMs })).kind === 'answer';
}

/** Changes with the edit, the policy and the Secret. The repeat `7.1-2` counts as `7.1`. */
function digestTrial(assign: Assign, access: Access, { logins }: HandleContext): string {
  const [firstAttempt] = assign.attempt.split('-');
  const values = readMountedKeys(logins, accessKeys(access));
  return hash('sha256', JSON.stringify([assign.content, firstAttempt, assign.handle, values]));
}
