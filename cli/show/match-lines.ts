/**
 * Finds the lines that two files share. An exact search takes time with the square of the changes,
 * and `util.diff` has no limit. So lines that are unique in both files are matched first, as in
 * patience diff, and the library searches only the gaps between them, with a limit.
 */

import { diffArrays } from 'diff';

/** Equal lines, or the lines that replace others. */
export type Block =
  | { readonly same: readonly string[] }
  | { readonly removed: readonly string[]; readonly added: readonly string[] };

/** A search takes at most this many steps for each line. */
const MAX_EDITS = 200;

export function matchLines(before: readonly string[], after: readonly string[]): readonly Block[] {
  const exact = matchExactly(before, after, MAX_EDITS);
  if (exact !== null) return exact;
  const blocks: (readonly Block[])[] = [];
  let [i, j] = [0, 0];
  for (const [endI, endJ] of [
    ...findAnchors(before, after),
    [before.length, after.length] as const,
  ]) {
    blocks.push(matchGap(before.slice(i, endI), after.slice(j, endJ)));
    blocks.push([{ same: before.slice(endI, endI + 1) }]);
    [i, j] = [endI + 1, endJ + 1];
  }
  return blocks.flat();
}

/** Null if that needs more than `maxEditLength` additions and removals. */
export function matchExactly(
  before: readonly string[],
  after: readonly string[],
  maxEditLength: number,
): readonly Block[] | null {
  const changes = diffArrays([...before], [...after], { maxEditLength });
  if (changes === undefined) return null;
  return changes.flatMap(({ value, added, removed }, i): Block | [] => {
    const next = changes[i + 1];
    if (removed) return { removed: value, added: next?.added ? next.value : [] };
    if (added) return changes[i - 1]?.removed ? [] : { removed: [], added: value };
    return { same: value };
  });
}

/** Beyond the limit, the result is still right, but may show some equal lines as replaced. */
function matchGap(removed: readonly string[], added: readonly string[]): readonly Block[] {
  if (removed.length === 0 && added.length === 0) return [];
  if (removed.length + added.length <= 2 && removed[0] !== added[0]) return [{ removed, added }];
  const exact = matchExactly(removed, added, MAX_EDITS);
  if (exact !== null) return exact;
  if (removed.length !== added.length) return [{ removed, added }];
  return removed.map((line, i) =>
    line === added[i] ? { same: [line] } : { removed: [line], added: added.slice(i, i + 1) },
  );
}

/** The indexes of a line in both files. */
type Anchor = readonly [number, number];
type Chain = { readonly anchor: Anchor; readonly previous: Chain | undefined };

/** The longest list of unique lines that both files have in the same order. */
function findAnchors(before: readonly string[], after: readonly string[]): readonly Anchor[] {
  const inAfter = indexUnique(after);
  // `ends[n]` is the list of n + 1 anchors that ends earliest in `after`.
  const ends: Chain[] = [];
  for (const [line, i] of indexUnique(before)) {
    const j = inAfter.get(line);
    if (i === null || j == null) continue;
    let [low, high] = [0, ends.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((ends[middle]?.anchor[1] ?? 0) < j) low = middle + 1;
      else high = middle;
    }
    ends[low] = { anchor: [i, j], previous: ends[low - 1] };
  }
  const anchors: Anchor[] = [];
  for (let it = ends.at(-1); it !== undefined; it = it.previous) anchors.push(it.anchor);
  return anchors.toReversed();
}

/** The index of each line, or null for a line that occurs twice. */
function indexUnique(lines: readonly string[]): ReadonlyMap<string, number | null> {
  const indexes = new Map<string, number | null>();
  for (const [i, line] of lines.entries()) indexes.set(line, indexes.has(line) ? null : i);
  return indexes;
}
