/**
 * Asks a sidecar whether its handle could be fired, and keeps the answer. A check is sent once for
 * each handle, signalled container and stream. Only the status reads the answer.
 */

import type { Check, Checked } from '../../lib/protocol/protocol.ts';
import type { Session } from './pod-stream.ts';

/** Each answer starts a reconcile, so a sidecar may not report faults without end. */
const MAX_FAULTS = 3;

export type CheckedPod = {
  session: Session | null;
  check?: { readonly frame: Check; fault: string | null; faultsLeft: number };
};

export function requestCheck(pod: CheckedPod | undefined, frame: Check): void {
  if (pod === undefined) return;
  const last = pod.check?.frame;
  if (last?.digest === frame.digest && last.containerId === frame.containerId) return;
  pod.check = { frame, fault: readFault(pod, frame.digest), faultsLeft: 0 };
  sendCheck(pod);
}

export function sendCheck({ session, check }: CheckedPod): void {
  if (check === undefined || !session?.isGreeted()) return;
  check.faultsLeft = MAX_FAULTS;
  session.ask(check.frame);
}

export function readFault(pod: CheckedPod | undefined, digest: string): string | null {
  return pod?.check?.frame.digest === digest ? pod.check.fault : null;
}

/** Returns true if the pod's fault has changed. */
export function recordAnswer(
  { check }: CheckedPod,
  { digest, fault }: Checked,
  redact: (message: string) => string,
): boolean {
  if (check?.frame.digest !== digest) return false;
  if (fault !== null && check.faultsLeft-- <= 0) return false;
  const before = check.fault;
  check.fault = fault === null ? null : redact(fault);
  return check.fault !== before;
}
