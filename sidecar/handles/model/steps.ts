/** Computes the remaining steps from the state of a model server. It is pure, so interrupted work resumes from the server's state. */

/** The versions of one model on a server. Each has its name on the server, such as `fraud-2`. */
export type ServerState = {
  readonly loaded: readonly string[];
  /** The version that the model's name points at, or null. Undefined if the server has no aliases, and clients name a version. */
  readonly serving: string | null | undefined;
  /** True if the server cannot report which version is serving. Then each reload sends the swap. */
  readonly isSwapSilent?: boolean;
  /** True if the server holds one version, and replaces it in a single step. */
  readonly isOneAtATime?: boolean;
};

/** `measure` checks the free memory. `warm up` sends the sample requests. `swap` sends the clients to the version. */
export type ModelStep =
  | { readonly do: 'fetch' | 'measure' | 'load' | 'warm up' | 'swap' | 'unload'; readonly id: string }
  /** `to` is the version that is serving. */
  | { readonly do: 'compare'; readonly id: string; readonly to: string };

type LoadOptions = {
  /** True if two versions do not fit into memory. */
  readonly unloadFirst: boolean;
  /** True if the version has files that the sidecar must download. */
  readonly hasFiles: boolean;
};

/** The steps that load and test a version. Other versions keep serving, unless `unloadFirst` is set. */
export function stepsToProve(
  id: string,
  { loaded, serving, isOneAtATime }: ServerState,
  { unloadFirst, hasFiles }: LoadOptions,
): readonly ModelStep[] {
  if (loaded.includes(id)) return isOneAtATime ? [] : [{ do: 'warm up', id }];
  const fetchSteps: readonly ModelStep[] = hasFiles ? [{ do: 'fetch', id }] : [];
  if (isOneAtATime) return fetchSteps;
  if (unloadFirst) return [...fetchSteps, ...stepsToTidy(id, { loaded }), { do: 'load', id }, { do: 'warm up', id }];
  const baseline = loaded.find((each) => each === serving) ?? loaded.at(-1);
  const testSteps: readonly ModelStep[] = [
    { do: 'load', id },
    { do: 'warm up', id },
    ...(baseline === undefined ? [] : [{ do: 'compare', id, to: baseline } as const]),
  ];
  return [...fetchSteps, { do: 'measure', id }, ...testSteps];
}

/** The steps that send the clients to this version. */
export function stepsToSwap(id: string, { serving }: ServerState): readonly ModelStep[] {
  return serving === undefined || serving === id ? [] : [{ do: 'swap', id }];
}

/** The steps that unload all other versions. */
export function stepsToTidy(id: string, { loaded }: Pick<ServerState, 'loaded'>): readonly ModelStep[] {
  return loaded.filter((each) => each !== id).map((each) => ({ do: 'unload', id: each }));
}

/** True if the version is loaded, and needs no swap. */
export function serves(id: string, state: ServerState): boolean {
  return state.loaded.includes(id) && (state.isSwapSilent === true || stepsToSwap(id, state).length === 0);
}
