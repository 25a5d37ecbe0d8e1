import type { CallOptions, Kube, List } from './client.ts';
import { isKube } from './errors.ts';

/** The memory limit of one list, in bytes by `weighJson`. 500 usual pods fit. 50 objects of a hostile tenant can take a gigabyte. */
export const LIST_WEIGHT = 32 << 20;

/** A collection in pages of at most `most` objects. A page that is too heavy is asked for again with fewer objects. One object alone is always read. */
export async function* listInPages<T>(
  kube: Pick<Kube, 'list'>,
  path: string,
  max: number,
  options: CallOptions = {},
): AsyncGenerator<List<T>> {
  let limit = max;
  let next: string | undefined;
  for (;;) {
    const query = { ...options.query, limit, continue: next };
    const page = await kube.list<T>(path, { ...options, query, maxWeight: limit === 1 ? Infinity : LIST_WEIGHT }).catch(unlessTooHeavy);
    limit = page === null ? Math.ceil(limit / 8) : Math.min(max, limit * 2);
    if (page === null) continue;
    yield page;
    next = page.metadata.continue;
    if (!next) return;
  }
}

function unlessTooHeavy(error: unknown): null {
  if (isKube(error, 'TooHeavy')) return null;
  throw error;
}
