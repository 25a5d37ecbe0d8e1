/** Creates the verdict of a gate. measured-gates.ts decides which one applies. */

import type { Gate, GateVerdict } from '../../../lib/model/situation.ts';

export function verdictOf({ name }: Gate, kind: GateVerdict['kind'], message: string): GateVerdict {
  return { gate: name, kind, message };
}

/** A pass without evidence: the gate could not judge the wave, and does not block it. */
export function unjudged({ name }: Gate, message: string): GateVerdict {
  return { gate: name, kind: 'pass', message, isUnjudged: true };
}
