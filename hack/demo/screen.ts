/**
 * The output of the demos: lines of at most 80 columns. On a terminal it also has colours and a
 * progress line.
 */

import { styleText } from 'node:util';

const WIDTH = 80;
const ERASE_REST_OF_LINE = '\x1b[K';

export function say(text = ''): void {
  console.log(process.stdout.isTTY ? `\r${ERASE_REST_OF_LINE}${text}` : text);
}

/** Prints a label of ten columns, and a text that is wrapped beside it. */
export function line(label: string, text: string): void {
  for (const [index, part] of wrap(text, WIDTH - 13).entries())
    say(`   ${styleText('gray', (index === 0 ? label : '').padEnd(9))} ${part}`);
}

/**
 * Shows a progress line, which the next line replaces. Prints nothing if the output is not a
 * terminal.
 */
export function live(text: string): void {
  if (process.stdout.isTTY)
    process.stdout.write(
      `\r   ${styleText('gray', text.slice(0, WIDTH - 4))}${ERASE_REST_OF_LINE}`,
    );
}

/** Prints the heading of an act, after an empty line. */
export function title(number: number, text: string, note = ''): void {
  say();
  say(styleText('bold', `${number}  ${text}`) + (note && styleText('gray', `   ${note}`)));
}

/**
 * The two lines under an act's heading. Broken promises replace the story, which would be untrue.
 */
export function describeAct(
  { story, result, message }: Readonly<Record<'story' | 'result' | 'message', string>>,
  broken: readonly string[],
): readonly string[] {
  const faults = broken.map((claim) => `${styleText('red', 'BROKEN')}: ${claim}`);
  const lines = broken.length === 0 ? [story] : [...faults, `The status says: ${message}`];
  return [...lines, result].map((text) => `   ${text}`);
}

/** Wraps text at spaces, and cuts it after three lines. */
export function wrap(text: string, width: number): readonly string[] {
  const lines: string[] = [''];
  for (const word of text.split(/\s+/)) {
    const last = lines.at(-1) ?? '';
    if (last && last.length + 1 + word.length > width) lines.push(word);
    else lines[lines.length - 1] = last ? `${last} ${word}` : word;
  }
  return lines.length <= 3 ? lines : [...lines.slice(0, 2), `${lines[2]?.slice(0, width - 2)} …`];
}

export function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

/**
 * Runs a demo in the repository's root. The exit code is 1 if the demo throws, or returns false
 * because a promise was broken.
 */
export async function runAsMain(runDemo: (signal: AbortSignal) => Promise<boolean>): Promise<void> {
  process.chdir(`${import.meta.dirname}/../..`);
  const stop = new AbortController();
  const isKept = await runDemo(stop.signal).catch((error: Error) =>
    say(styleText('red', `The demo could not go on: ${error.message}`)),
  );
  stop.abort();
  process.exitCode = isKept ? 0 : 1;
}
