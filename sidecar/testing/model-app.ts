import { Handle, handleToWire } from '../../crds/handles/handle.ts';
import { runnerFor, readHandle } from '../handles/index.ts';
import type { DiskRevision } from '../state/journal.ts';
import type { HandleContext } from '../handles/kind.ts';

/** A request in the Open Inference Protocol, V2. */
export const SAMPLE = '{"inputs":[{"name":"x","shape":[1],"datatype":"FP32","data":[0]}]}';

type Around = {
  readonly isRollback?: boolean;
  readonly timeoutMs?: number;
  readonly pointer?: object;
  /** `/proc` of the pod. */
  readonly proc?: string;
  /** The volume for models. */
  readonly models?: string;
  readonly logins?: string;
};

/** The handle of a policy, with the files of one version. `pointer`: what model.json says besides. */
export function appAt(
  port: number,
  more: object = {},
  {
    isRollback = false,
    timeoutMs = 5000,
    pointer = {},
    proc = '/nowhere',
    models = '/nowhere',
    logins = '',
  }: Around = {},
) {
  const told = readHandle(
    handleToWire(Handle.parse({ model: { server: 'Triton', port, samples: [SAMPLE], ...more } })),
    null,
  );
  const kind = runnerFor(told);
  const { signal } = new AbortController();
  const had: DiskRevision[] = [];
  const revisionAt = (version: string): DiskRevision => {
    const file = {
      source: 'configmaps/fraud',
      key: 'model.json',
      sha256: '',
      bytes: 0,
      mode: 0o644,
    } as const;
    return { content: version, revision: version, files: [file], folders: [] };
  };
  const at = (version: string, text?: string): HandleContext => {
    const context = {
      onDisk: revisionAt(version),
      isRollback,
      known: () => had,
      read: ({ revision }: DiskRevision) =>
        text ?? JSON.stringify({ name: 'fraud', version: revision, ...pointer }),
      now: () => performance.now(),
      wallClock: () => 7,
      quote: (said: string) => said,
      logins,
      proc,
      models,
      timeoutMs,
      signal,
    };
    return context as unknown as HandleContext;
  };
  return {
    precheck: (version: string, text?: string) => kind.precheck(told, null, at(version, text)),
    fire: async (version: string) => {
      const fired = await kind.fire(told, null, at(version));
      if (fired.kind === 'fired') had.unshift(revisionAt(version));
      return fired;
    },
    keep: (version: string, sinceMs: number) =>
      kind.keep?.(told, sinceMs, { ...at(version), timeoutMs: 600_000 }),
  };
}
