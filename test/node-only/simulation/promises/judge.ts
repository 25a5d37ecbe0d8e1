/** The tools that all promises share. A promise is an invariant that the simulation checks. */

import type { Assign } from '../../../../lib/protocol/protocol.ts';
import type { Pod } from '../pod.ts';
import type { Context } from '../world.ts';

/** A promise was violated. `fact` describes what happened instead. */
export class Broken extends Error {
  override readonly name = 'Broken';
  readonly promise: string;
  constructor(promise: string, fact: string) {
    super(`${promise}: ${fact}`);
    this.promise = promise;
  }
}

/** In these functions, `content` is the digest of the files of a revision. */
export type Judge = {
  readonly context: () => Context;
  /** Fails the story. It records the failure, and does not throw. */
  readonly broken: (promise: string, fact: string) => void;
  readonly check: (promise: string, holds: boolean, fact: () => string) => void;
  /** Adds an indented line to the story's log. */
  readonly note: (line: string) => void;
  /** The text of the source that has this digest. */
  readonly textOf: (content: string | null) => string;
  /** Null for an unknown revision. */
  readonly contentOf: (revision: string | undefined) => string | null;
  /** The name of the revision, or null for unknown content. */
  readonly revisionOf: (content: string) => string | null;
  /** All content that sidecars have reported, as `UID CONTENT` and `UID CONTENT PROOF`. */
  readonly reportedContent: Set<string>;
  /** The last assignments that the pod's sidecar received. The caller appends to this list. */
  readonly receivedAssigns: (pod: Pod) => Assign[];
};

export function createJudge(context: () => Context): Judge {
  const broken = (promise: string, fact: string) => context().failed(new Broken(promise, fact));
  const frames = new Map<string, Assign[]>();
  return {
    context,
    broken,
    check: (promise, holds, fact) => {
      if (!holds) broken(promise, fact());
    },
    note: (line) => void context().log.push(`  ${line}`),
    textOf: (content) => (content === null ? 'none' : context().textOf(content)),
    contentOf: (revision) => context().contentOf(revision),
    revisionOf: (content) => context().revisionOf(content),
    reportedContent: new Set(),
    receivedAssigns: ({ uid }) => {
      const received = frames.get(uid) ?? [];
      frames.set(uid, received);
      return received;
    },
  };
}
