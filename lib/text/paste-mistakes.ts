/**
 * Names the cause of a syntax error that came with a paste from a web page or a chat. A parser only
 * says where it has stopped. Call these functions after it has failed. They never quote the text.
 */

type Mistake = { readonly pattern: RegExp; readonly advice: string };

const FENCE = { pattern: /^[ \t]*(?:```|~~~).*/gm, advice: 'remove the Markdown fence (```)' };
export const NO_BREAK_SPACE = {
  pattern: /[\u00a0\u2007\u202f]/g,
  advice: 'replace the no-break space with a plain space',
};
/** The slashes of `http://` begin no comment. */
const COMMENT = {
  pattern: /(?<!:)\/\/|\/\*|#/g,
  advice: 'remove the comment, which JSON does not allow,',
};

const JSON_MISTAKES: readonly Mistake[] = [FENCE, NO_BREAK_SPACE, COMMENT];
const JSON_STRING = /"[^"\\\n]*(?:\\.[^"\\\n]*)*"?/;
/** Matches a string, which may contain anything, or a mistake. Each mistake has one group. */
const JSON_TOKEN = new RegExp(
  [JSON_STRING.source, ...JSON_MISTAKES.map(({ pattern }) => `(${pattern.source})`)].join('|'),
  'gm',
);

/** Returns the advice for the first mistake outside the strings of JSON, or null. */
export function findJsonMistake(text: string): string | null {
  for (const token of text.matchAll(JSON_TOKEN)) {
    const mistake = JSON_MISTAKES.find((_, i) => token[i + 1] !== undefined);
    if (mistake) return `${mistake.advice} at ${describePosition(text, token.index)}`;
  }
  return null;
}

/** Filling a mistake with this character removes it, and keeps the offsets of the text. */
const YAML_FILLERS = new Map<Mistake, string>([
  [FENCE, '\n'],
  [NO_BREAK_SPACE, ' '],
]);

/**
 * Returns the advice for the mistake that stopped the parser at `offset`, or null. A value may
 * contain a fence or a no-break space, so one is blamed only if the parser gets further without it.
 */
export function findYamlMistake(
  text: string,
  offset: number,
  findErrorOffset: (text: string) => number,
): string | null {
  for (const [{ pattern, advice }, filler] of YAML_FILLERS) {
    const last = [...text.matchAll(pattern)].findLast(({ index }) => index <= offset);
    if (last === undefined) continue;
    const repaired = text.replaceAll(pattern, (found) => filler.repeat(found.length));
    if (findErrorOffset(repaired) > offset)
      return `${advice} at ${describePosition(text, last.index)}`;
  }
  return null;
}

export function describePosition(text: string, offset: number): string {
  const lines = text.slice(0, offset).split(/\r\n?|\n/);
  return `line ${lines.length}, column ${(lines.at(-1)?.length ?? 0) + 1}`;
}
