/** Reads and writes the operator's answer in the status of a ReloadRequest. */

import { MESSAGE_MAX, timeOf } from '../../crds/kind.ts';
import type { ReloadRequest, ReloadRequestStatus } from '../../crds/reload-request.ts';
import type { Millis } from '../model/situation.ts';
import { cut } from '../text/cut.ts';

export type RequestAnswer = {
  /** Why the request was refused. Null if it was accepted. */
  readonly refused: string | null;
  /** The rollout that carries out a retry or an undo. */
  readonly rollout?: number;
};

/** Returns null if the request has not been answered yet. */
export function readAnswer({ status = {} }: Pick<ReloadRequest, 'status'>): RequestAnswer | null {
  const { conditions, rollout } = status;
  const accepted = conditions?.find(({ type }) => type === 'Accepted');
  if (accepted === undefined) return null;
  const refused = accepted.status === 'True' ? null : accepted.message;
  return { refused, ...(rollout !== undefined && { rollout }) };
}

export function toRequestStatus(
  { refused, rollout }: RequestAnswer,
  now: Millis,
): ReloadRequestStatus {
  const verdict =
    refused === null
      ? ({ status: 'True', reason: 'Accepted', message: '' } as const)
      : ({ status: 'False', reason: 'Refused', message: cut(refused, MESSAGE_MAX) } as const);
  return {
    conditions: [{ type: 'Accepted', ...verdict, lastTransitionTime: timeOf(now) }],
    ...(rollout !== undefined && { rollout }),
  };
}
