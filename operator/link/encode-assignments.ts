/**
 * Encodes assignments as JSON. The pods of a wave get nearly the same one, so the common part is
 * encoded once.
 */

import type { Assign } from '../../lib/protocol/protocol.ts';

/** Returns the frame as UTF-8. The values in `assign` must not change afterwards. */
export type EncodeAssignment = (assign: Assign) => Buffer;

export function createAssignmentEncoder(): EncodeAssignment {
  /** `tail` has the common fields, and the closing brace. */
  let last: { readonly assign: Assign; readonly tail: Buffer } | null = null;
  return (assign) => {
    // The bytes of a Secret must not stay here after the wave was sent.
    if (last === null) queueMicrotask(() => (last = null));
    if (last === null || !sharesFields(assign, last.assign) || !sharesFields(last.assign, assign)) {
      const common = JSON.stringify({ ...assign, epoch: undefined, containerId: undefined });
      last = { assign, tail: Buffer.from(common.slice(1)) };
    }
    const { epoch, containerId } = assign;
    const head = `{"epoch":[${epoch[0]},${epoch[1]}],"containerId":${JSON.stringify(containerId)},`;
    return Buffer.concat([Buffer.from(head), last.tail]);
  };
}

/** Whether `other` has each common field of `assign`. Objects are compared by identity. */
function sharesFields(assign: Assign, other: Assign): boolean {
  let field: keyof Assign;
  for (field in assign)
    if (field !== 'epoch' && field !== 'containerId' && assign[field] !== other[field])
      return false;
  return true;
}
