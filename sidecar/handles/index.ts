import type { HandleName } from '../../crds/handles/handle.ts';
import type { Fields } from './frame-fields.ts';
import { type Handle, TOO_OLD, type Verify } from '../../lib/protocol/protocol.ts';
import { fileWatch } from './file-watch/file-watch.ts';
import { http } from './http/http.ts';
import type { HandleRunner } from './kind.ts';
import { model } from './model/model.ts';
import { signal } from './signal/signal.ts';

export type { HandleContext } from './kind.ts';

/** A runner for each kind of handle. CONTRIBUTING.md shows how to add one. */
const RUNNERS = {
  signal,
  http,
  fileWatch,
  model,
} as const satisfies Record<HandleName, unknown>;

/** The compiler cannot match a runner to the fields of a parsed frame. `readHandle` guarantees that they match. */
type AnyKind = HandleRunner<object>;
type Acting = Pick<AnyKind, 'name' | 'precheck' | 'fire' | 'swapTells' | 'keep'>;

/** Parses the `handle` of a frame. An unknown kind keeps only its name, and `kindOf` returns a runner that refuses it. */
export function readHandle(frame: Fields, verify: Verify | null): Handle {
  const kind = String(frame['kind']).slice(0, 64);
  return { ...known(kind)?.read(frame), kind, verify };
}

export function kindOf({ kind }: Handle): Acting {
  return known(kind) ?? UNKNOWN;
}

function known(kind: string): AnyKind | null {
  return Object.hasOwn(RUNNERS, kind) ? (RUNNERS[kind as HandleName] as unknown as AnyKind) : null;
}

/** The runner for a kind that only a newer operator knows. A new pod gets a newer sidecar. */
const UNKNOWN: Acting = {
  name: () => 'nothing',
  precheck: tooOld,
  fire: tooOld,
};

function tooOld() {
  return { kind: 'failed', because: TOO_OLD, appReached: false } as const;
}
