/**
 * Hides the values of Secrets in a line of an app's log. A value may be a whole file or a URL, of
 * which the app prints one part, so its parts are hidden, too.
 */

import { unescape } from 'node:querystring';

export type Mask = (line: string) => string;

/** The work grows with the parts times the length of the lines. */
const MAX_PARTS = 5000;
const MAX_VALUES_LENGTH = 512 * 1024;
/** A long part is searched in pieces, because the app or we may have cut it. */
const PIECE_LENGTH = 32;
const MIN_PART_LENGTH = 4;
/** Go's YAML parser quotes this many characters of a value, and other programs quote more. */
const MIN_PREFIX_LENGTH = 7;
const SHOWN_LENGTH = 400;
/** A piece that begins in the shown text ends within this length, even if it is encoded. */
const SEARCHED_LENGTH = 1000;

/** The name in `password: hunter2` or `"password": "hunter2"`. A URL's scheme is no name. */
const NAME = /^\s*(?:export |- )?"?[\w.-]+"?\s*(?::\s+|=(?=[^=]))|"[\w.-]+"\s*:/g;
const SEPARATORS = [/["']/, /[\s"',;]+/, /[:@]/, /[\s"',;:=@/&?#{}[\]<>()]+/];
/** A config file has these words, and they tell which line of a log is the error. */
const ORDINARY_WORD = /^(true|false|null|https?|debug|info|warn|warning|error|fatal)$/i;
const BASE64_RUN = /[\w+/-]{6,}=*/g;
const ESCAPED_RUN = /\S+/g;

/** Returns null if the values are too large to search for. */
export function createMask(values: readonly string[]): Mask | null {
  const distinct = [...new Set(values.map((value) => value.trim()))].filter(Boolean);
  if (distinct.reduce((sum, { length }) => sum + length, 0) > MAX_VALUES_LENGTH) return null;
  const pieces = [...new Set(distinct.flatMap(listParts).flatMap(toPieces).map(toLowerCase))];
  if (pieces.length > MAX_PARTS) return null;
  return (line) => (pieces.length === 0 ? line : maskLine(line, pieces));
}

function listParts(value: string): readonly string[] {
  const lines = value.split('\n').map((line) => line.replaceAll(NAME, ' ').trim());
  const parts = lines
    .flatMap((line) => [line, ...SEPARATORS.flatMap((separator) => line.split(separator))])
    .flatMap((part) => [part.trim(), unescape(part).trim()])
    .filter((part) => part.length >= MIN_PART_LENGTH && !ORDINARY_WORD.test(part));
  return lines.length === 1 ? [value, ...parts] : parts;
}

function toPieces(part: string): readonly string[] {
  const starts = Array.from({ length: part.length / PIECE_LENGTH }, (_, i) => i * PIECE_LENGTH);
  return [...starts.map((at) => part.slice(at, at + PIECE_LENGTH)), part.slice(-PIECE_LENGTH)];
}

/** Other letters stay, because some would change the text's length. */
function toLowerCase(text: string): string {
  return text.replace(/[A-Z]+/g, (letters) => letters.toLowerCase());
}

function maskLine(wholeLine: string, pieces: readonly string[]): string {
  const line = wholeLine.slice(0, SEARCHED_LENGTH);
  const isHidden = new Uint8Array(line.length);
  const plain = toLowerCase(line);
  for (const piece of pieces) {
    const prefix = piece.slice(0, MIN_PREFIX_LENGTH);
    for (let at = plain.indexOf(prefix); at >= 0; at = plain.indexOf(prefix, at + 1)) {
      let end = at + prefix.length;
      while (end - at < piece.length && plain[end] === piece[end - at]) end += 1;
      // A value such as `1` would otherwise hide that digit in each number.
      const isInWord = /\w/.test(`${plain[at - 1] ?? ''}${plain[end] ?? ''}`);
      if (piece.length >= MIN_PART_LENGTH || !isInWord) isHidden.fill(1, at, end);
    }
  }

  const runs = decodeRuns(line);
  const allDecoded = runs.map(({ decoded }) => decoded).join('\n');
  const encoded = pieces.filter((it) => it.length >= MIN_PART_LENGTH && allDecoded.includes(it));
  for (const { at, text, decoded } of runs)
    if (encoded.some((it) => decoded.includes(it) && !toLowerCase(text).includes(it)))
      isHidden.fill(1, at, at + text.length);

  const shown = line.slice(0, SHOWN_LENGTH).split('');
  const maskAt = (i: number) => (isHidden[i - 1] ? '' : '***');
  const masked = shown.map((char, i) => (isHidden[i] ? maskAt(i) : char));
  return masked.join('') + (wholeLine.length > SHOWN_LENGTH ? '…' : '');
}

/** Each run of the line that may be in base64, URL-encoded, or escaped as in JSON. */
function decodeRuns(line: string) {
  const decodeEach = (pattern: RegExp, decode: (text: string) => readonly string[]) =>
    Array.from(line.matchAll(pattern), ({ 0: text, index: at }) => {
      return { at, text, decoded: toLowerCase(decode(text).join('\n')) };
    });
  // The encoded text may begin anywhere in a run.
  const fromBase64 = (text: string) =>
    [0, 1, 2, 3].map((skipped) => Buffer.from(text.slice(skipped), 'base64').toString());
  const fromEscapes = (text: string) => [
    unescape(text),
    unescape(text.replaceAll('+', ' ')),
    text.replace(/\\(?:u([\da-f]{4})|(.))/gi, (_, code: string | undefined, char: string) =>
      code === undefined ? char : String.fromCodePoint(Number.parseInt(code, 16)),
    ),
  ];
  return [...decodeEach(BASE64_RUN, fromBase64), ...decodeEach(ESCAPED_RUN, fromEscapes)];
}
