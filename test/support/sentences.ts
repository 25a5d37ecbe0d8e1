/**
 * Finds the messages in source code, so that test/docs-troubleshooting.test.ts can match them
 * against the messages that the docs quote.
 */

/**
 * Extracts the string literals of three or more words, with `…` for each placeholder. Skips
 * comments, imports and multi-line strings.
 */
export function sentencesIn(code: string): readonly string[] {
  return code
    .split('\n')
    .filter((line) => !/^\s*(\/\/|\/?\*|import )/.test(line))
    .map((line) => withoutPlaceholders(line.replace(/ \/\/ .*$/, '')))
    .flatMap((line) =>
      [...line.matchAll(/`([^`]*)`|'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"/g)].map(
        ([, template, singleQuoted, doubleQuoted]) =>
          template ?? singleQuoted ?? doubleQuoted ?? '',
      ),
    )
    .map((text) => text.replaceAll('\\n', '').replaceAll(/\\(.)/g, '$1'))
    .filter((text) => text.split(' ').length > 2);
}

/**
 * Replaces the innermost placeholders first, because a placeholder may contain a template of its
 * own.
 */
function withoutPlaceholders(line: string): string {
  const replaced = line.replaceAll(
    /\$\{(?:[^{}`]|\{[^{}`]*\})*(?:`[^`]*`(?:[^{}`]|\{[^{}`]*\})*)*\}/g,
    '…',
  );
  return replaced === line ? line : withoutPlaceholders(replaced);
}

/** Whether either text contains all parts of the other, in order. `…` matches anything. */
export function isSaidBy(message: string, sentence: string): boolean {
  if (isTooShort(message) || isTooShort(sentence)) return message === sentence;
  return hasInOrder(message, piecesOf(sentence)) || hasInOrder(sentence, piecesOf(message));
}

/** Whether the text has so few literal characters that it would match almost anything. */
function isTooShort(text: string): boolean {
  return piecesOf(text).join('').length < 8;
}

function hasInOrder(text: string, pieces: readonly string[]): boolean {
  let at = 0;
  for (const piece of pieces) {
    const found = text.indexOf(piece, at);
    if (found < 0) return false;
    at = found + piece.length;
  }
  return true;
}

function piecesOf(text: string): readonly string[] {
  return text
    .split('…')
    .map((piece) => piece.trim())
    .filter((piece) => piece !== '');
}
