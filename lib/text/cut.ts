/** Shortens text. This file imports nothing, so that the planner and the sidecar can use it. */

/**
 * Returns a copy of the text, or of as much as fits into `max` with … at its end. Never cuts
 * through an emoji: half of one is not valid UTF-8. `sizeOf` gives the unit of `max`. The default
 * is UTF-16 code units.
 */
export function cut(text: string, max: number, sizeOf = (part: string) => part.length): string {
  if (sizeOf(text) <= max) return copyOf(text);
  let remaining = max - sizeOf('…');
  let end = 0;
  for (const char of text) {
    remaining -= sizeOf(char);
    if (remaining < 0) break;
    end += char.length;
  }
  return copyOf(`${text.slice(0, end)}…`);
}

/**
 * Copies a string, because V8 keeps the whole of a long string in memory while any slice of it is
 * alive. This uses JSON, as `structuredClone` does not copy strings in newer versions of Node.js.
 */
export function copyOf(text: string): string {
  return JSON.parse(JSON.stringify(text)) as string;
}

/** A digest as a word of its own. It is not part of a name, path or number, and not in quotes. */
const DIGEST = /(?<![\w"./=-]| -n )[0-9a-f]{16}(?![\w"/-]|\.\w)/g;

/**
 * Cuts each digest to eight characters, which the plugin's commands accept. Names such as
 * `web-config-<digest>` stay whole, because kubectl needs them. A word without a letter may
 * be a number, so it is cut only if it is one of `revisions`.
 */
export function shortenDigests(prose: string, revisions: readonly (string | null)[] = []): string {
  const isDigest = (word: string) => /[a-f]/.test(word) || revisions.includes(word);
  return prose.replace(DIGEST, (word) => (isDigest(word) ? word.slice(0, 8) : word));
}
