/** Creates the verdict of a gate. measured-gates.ts decides which one applies. */

import type { Gate, GateVerdict } from '../../../lib/model/situation.ts';

export function verdictOf({ name }: Gate, kind: GateVerdict['kind'], message: string): GateVerdict {
  return { gate: name, kind, message };
}

/** The gate lets the wave go on, although it has not found it good. */
export function unjudged({ name }: Gate, message: string): GateVerdict {
  return { gate: name, kind: 'pass', message, isUnjudged: true };
}
