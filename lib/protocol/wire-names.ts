/**
 * On the wire, the `message` of a refusal is called `because`. That name is part of protocol version 1:
 * a sidecar lives as long as its pod, so it must work with both older and newer operators.
 */

import { isObject, renameKey } from '../text/json.ts';
import type { FromSidecar } from './protocol.ts';

const WIRE_NAME = 'because';

/** Returns the text that a sidecar sends for a frame. */
export function encodeSidecarFrame(frame: FromSidecar): string {
  return JSON.stringify(renameInRefusal(frame, 'message', WIRE_NAME));
}

/** Gives the parsed JSON of a sidecar's frame the names that the code uses. It validates nothing. */
export function fromWireNames(json: unknown): unknown {
  return renameInRefusal(json, WIRE_NAME, 'message');
}

function renameInRefusal(frame: unknown, from: string, to: string): unknown {
  if (!isObject(frame)) return frame;
  if (frame.type === 'hello') return { ...frame, refused: renameKey(frame.refused, from, to) };
  if (frame.type === 'ack') return { ...frame, outcome: renameKey(frame.outcome, from, to) };
  return frame;
}
