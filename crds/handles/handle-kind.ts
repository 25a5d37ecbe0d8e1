import type { z } from 'zod';
import type { MountedKey } from '../access.ts';

/** A process that a handle reaches: the pod shares its process namespace, and the sidecar runs as the same user. */
export type Target = { readonly process: string; readonly container?: string | undefined; readonly by: string };

/** What the API and the operator know of a kind of handle. The sidecar's part is in sidecar/handles/. */
export type HandleKind<Schema extends z.ZodType, Told extends object> = {
  /** `spec.handle.<kind>`. */
  readonly schema: Schema;
  /** For the API's reference. */
  readonly describe: string;
  /** Its row in docs/reloadpolicy.md: for which apps, and what the pod needs. */
  readonly docs: { readonly when: string; readonly needs: string };
  /** Which process it reaches; absent where it reaches none. */
  readonly target?: (spec: z.output<Schema>) => Target;
  /** `verify.workers` can prove it: it reaches a master that has workers. */
  readonly hasWorkers?: true;
  /** The app answers when it has reloaded, and says what it dislikes: an answer that comes later is of the new files. */
  readonly answers?: true;
  /** The swap of the files is what tells the app. */
  readonly swapTells?: true;
  /** Keys of Secrets and ConfigMaps that the sidecar needs for it: they are mounted into the sidecar alone. */
  readonly mounts?: (spec: z.output<Schema>) => readonly MountedKey[];
  /** A volume of the pod that the sidecar writes, besides those of sources. Null: none. */
  readonly writes?: (spec: z.output<Schema>) => string | null;
  /** What the sidecar is told of the spec. */
  readonly tell: (spec: z.output<Schema>) => Told;
};

/** Nothing but a place where the compiler finds out what a kind's functions take. */
export function handleKind<Schema extends z.ZodType, Told extends object>(kind: HandleKind<Schema, Told>): HandleKind<Schema, Told> {
  return kind;
}
