import type { ReloadPolicySpec } from '../../crds/reload-policy.ts';
import { sentence } from '../../operator/plan/words.ts';
import type { SourceContent, SourceFile } from '../sources/content.ts';

type Source = Pick<SourceContent, 'kind' | 'name' | 'files'>;
type Limits = ReloadPolicySpec['preflight'];

/** A file up to this size may grow by any factor: three more lines can double a small file. */
const SMALL_BYTES = 16 * 1024;
/** A longer file never counts as blank. */
const BLANK_BYTES = 1024;
/** A source up to this size may shrink by any factor. */
const MAY_SHRINK_BYTES = 1024;

/**
 * Returns what is suspicious in an edit, compared with stable, or null. The message has key names and sizes, never content.
 * Added and removed sources are not checked: they come from an edit of the policy.
 */
export function compareWithStable(stable: readonly Source[], next: readonly Source[], limits: Limits): string | null {
  const found = stable.flatMap((before) => {
    const after = next.find(({ kind, name }) => kind === before.kind && name === before.name);
    return after === undefined ? [] : [...changesIn(before, after, limits), ...shrinkingIn(before, after, limits)];
  });
  return found.length === 0 ? null : sentence(found);
}

function changesIn(before: Source, after: Source, { maxGrowth, allow }: Limits): readonly string[] {
  const files = new Map(after.files.map((file) => [file.key, file]));
  const max = 1 + Number.parseInt(maxGrowth, 10) / 100;
  return before.files.flatMap((old) => {
    const what = `${before.kind} ${before.name}, key ${old.key}`;
    const now = files.get(old.key);
    if (now === undefined)
      return allow.includes('RemovedKey') ? [] : [`${what}: the edit removes it (preflight.allow: RemovedKey lets it)`];
    if (isBlank(now) && !isBlank(old))
      return allow.includes('Empty') ? [] : [`${what}: the edit leaves it empty (preflight.allow: Empty lets it)`];
    if (now.bytes.length <= SMALL_BYTES || now.bytes.length <= old.bytes.length * max) return [];
    const size = `from ${old.bytes.length} to ${now.bytes.length} bytes`;
    return [`${what}: the edit makes it grow ${size}, by more than preflight.maxGrowth, which is ${maxGrowth}`];
  });
}

/** Removed and blank keys do not count here, because `changesIn` judges them. */
function shrinkingIn(before: Source, after: Source, { maxShrink }: Limits): readonly string[] {
  const sizes = new Map(after.files.map((file) => [file.key, isBlank(file) ? 0 : file.bytes.length]));
  const old = before.files.reduce((sum, { key, bytes }) => sum + (sizes.get(key) ? bytes.length : 0), 0);
  const now = [...sizes.values()].reduce((sum, size) => sum + size, 0);
  if (old <= MAY_SHRINK_BYTES || now >= old * (1 - Number.parseInt(maxShrink, 10) / 100)) return [];
  const size = `from ${old} to ${now} bytes`;
  return [`${before.kind} ${before.name}: the edit makes it shrink ${size}, by more than preflight.maxShrink, which is ${maxShrink}`];
}

function isBlank({ bytes }: SourceFile): boolean {
  return bytes.length <= BLANK_BYTES && bytes.toString('latin1').trim() === '';
}
