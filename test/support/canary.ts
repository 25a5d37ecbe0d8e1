/**
 * A marker in the Secrets that the e2e tests roll out. Finding it anywhere else means that a Secret
 * has leaked. inject-shapes does not use it, because its apps log what they read. Keys,
 * certificates and tokens do not have it either.
 */
export const CANARY = 'canary-7Zq4mX1pV8tB';

/**
 * The marker as text, in hex, and in base64 at all three alignments. The base64 forms omit the
 * characters that depend on the surrounding bytes.
 */
const ENCODINGS: readonly string[] = [
  CANARY,
  Buffer.from(CANARY).toString('hex'),
  ...[0, 1, 2].map((offset) => {
    const encoded = Buffer.from(`${'-'.repeat(offset)}${CANARY}`)
      .toString('base64')
      .replaceAll('=', '');
    return encoded.slice(Math.ceil((offset * 8) / 6), -1);
  }),
];

/** A text to search for leaks, and where it came from. */
export type SearchText = { readonly where: string; readonly text: string };

/** Returns the places whose text contains the marker. */
export function hitsIn(texts: readonly SearchText[]): readonly string[] {
  return texts
    .filter(({ text }) => ENCODINGS.some((encoding) => text.includes(encoding)))
    .map(({ where }) => where);
}
