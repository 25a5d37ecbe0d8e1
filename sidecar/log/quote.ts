import type { SourcePath } from '../../lib/protocol/protocol.ts';

/** What an app said, as far as it may be repeated: null where nothing of it may. */
export type Quote = (text: string) => string | null;

/**
 * An app that refuses may repeat what it was given: a password out of a line of JSON, half of it, or in words of its own. Nobody can find all of that in a
 * text. So nothing is repeated of an app that has a Secret.
 */
export function quoting(sources: Iterable<SourcePath>): Quote {
  const hasSecret = [...sources].some((source) => source.startsWith('secrets/'));
  return hasSecret ? () => null : (text) => text;
}
