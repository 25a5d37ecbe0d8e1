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

export type ModelStep =
  | { readonly do: 'fetch' | 'measure' | 'load' | 'warm up' | 'swap' | 'unload'; readonly id: string }
  /** `to` is the version that is serving. */
  | { readonly do: 'compare'; readonly id: string; readonly to: string };

type Ways = {
  /** True if two versions do not fit into memory. */
  readonly unloadFirst: boolean;
  /** True if the version has files that the sidecar must download. */
  readonly hasFiles: boolean;
};

/** The steps that load and test a version. Other versions keep serving, unless `unloadFirst` is set. */
export function stepsToProve(
  id: string,
  { loaded, serving, isOneAtATime }: ServerState,
  { unloadFirst, hasFiles }: Ways,
): readonly ModelStep[] {
  if (loaded.includes(id)) return isOneAtATime ? [] : [{ do: 'warm up', id }];
  const fetched: readonly ModelStep[] = hasFiles ? [{ do: 'fetch', id }] : [];
  if (isOneAtATime) return fetched;
  if (unloadFirst) return [...fetched, ...stepsToTidy(id, { loaded }), { do: 'load', id }, { do: 'warm up', id }];
  const to = loaded.find((each) => each === serving) ?? loaded.at(-1);
  const proved: readonly ModelStep[] = [
    { do: 'load', id },
    { do: 'warm up', id },
    ...(to === undefined ? [] : [{ do: 'compare', id, to } as const]),
  ];
  return [...fetched, { do: 'measure', id }, ...proved];
}

/** The steps that send the clients to this version. */
export function stepsToSwap(id: string, { serving }: ServerState): readonly ModelStep[] {
  return serving === undefined || serving === id ? [] : [{ do: 'swap', id }];
}

/** The steps that unload all other versions. */
export function stepsToTidy(id: string, { loaded }: Pick<ServerState, 'loaded'>): readonly ModelStep[] {
  return loaded.filter((each) => each !== id).map((each) => ({ do: 'unload', id: each }));
}

export function serves(id: string, state: ServerState): boolean {
  return state.loaded.includes(id) && (state.isSwapSilent === true || stepsToSwap(id, state).length === 0);
}
