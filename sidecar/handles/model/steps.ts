/** What is left to do until a server serves a version, decided from what it has. Pure: whoever stops half way looks again, and does the rest. */

/** What a server has of one model. Each version by its name on the server, such as `fraud-2`. */
export type ServerState = {
  readonly loaded: readonly string[];
  /** Which version the model's own name stands for: null for none. Undefined where the server has no such names, and clients ask for a version. */
  readonly serving: string | null | undefined;
  /** Nobody can ask the server which version serves: it is told each time. */
  readonly isSwapSilent?: boolean;
  /** It changes from one version to the other by itself. */
  readonly isOneAtATime?: boolean;
};

export type ModelStep =
  | { readonly do: 'fetch' | 'measure' | 'load' | 'warm up' | 'swap' | 'unload'; readonly id: string }
  /** `to`: the version that serves. */
  | { readonly do: 'compare'; readonly id: string; readonly to: string };

type Ways = {
  /** There is no room for two versions. */
  readonly unloadFirst: boolean;
  /** Its files are not in the server's repository yet. */
  readonly hasFiles: boolean;
};

/** Until the version is proved. The others serve on, unless there is no room for two. */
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

/** Until clients are answered by it. */
export function stepsToSwap(id: string, { serving }: ServerState): readonly ModelStep[] {
  return serving === undefined || serving === id ? [] : [{ do: 'swap', id }];
}

/** Until it is the only one. */
export function stepsToTidy(id: string, { loaded }: Pick<ServerState, 'loaded'>): readonly ModelStep[] {
  return loaded.filter((each) => each !== id).map((each) => ({ do: 'unload', id: each }));
}

export function serves(id: string, state: ServerState): boolean {
  return state.loaded.includes(id) && (state.isSwapSilent === true || stepsToSwap(id, state).length === 0);
}
