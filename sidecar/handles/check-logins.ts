/**
 * Tries the logins of a reload before any file changes. Otherwise the app could get files that
 * nobody can verify.
 */

import type { Access, Handle } from '../../lib/protocol/protocol.ts';
import { Problem } from '../../lib/text/problem.ts';
import { type Failure, failedLogin } from '../state/work.ts';
import type { HandleContext } from './kind.ts';
import { askApp } from './loopback.ts';
import { readMountedLogin } from './mounted-login.ts';

/** A slow app must keep most of the timeout for its reload. */
const TRIAL_SHARE_OF_TIMEOUT = 0.2;

/** Returns null if no login is known to fail. */
export async function checkLogins(handle: Handle, context: HandleContext): Promise<Failure | null> {
  const verify = handle.verify?.kind === 'http' ? handle.verify : null;
  const accesses = [handle['access'] as Access | undefined, verify?.access];
  const logins = await Promise.all(
    accesses.map((it) => readMountedLogin(it?.auth ?? null, context)),
  );
  const problem = logins.find((it) => it instanceof Problem);
  if (problem) return failedLogin('unavailable', problem.message);

  // A password or a fixed token is not tried, because the edit itself may be what makes it valid.
  const type = verify?.access?.auth?.type;
  if (verify === null || (type !== 'OAuth2' && type !== 'Certificate')) return null;
  const timeoutMs = context.timeoutMs * TRIAL_SHARE_OF_TIMEOUT;
  const answer = await askApp({ ...verify, method: 'GET', headers: [] }, { ...context, timeoutMs });
  return answer.kind === 'failed' && answer.login ? answer : null;
}
