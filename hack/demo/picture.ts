/** Draws the terminal picture in README.md from the bad edit in docs/tutorials/quickstart.md. A cluster test checks the output on that page. */

import { writeFileSync } from 'node:fs';
import { blocksOf } from '../../test/support/pages.ts';

const PAGE = 'docs/tutorials/quickstart.md';
const PICTURE = 'docs/pictures/bad-edit.svg';
const MISTAKE = 'keepalive_timeot';
const COLUMNS = 100;
const [CHARACTER_WIDTH, LINE_HEIGHT, MARGIN] = [7.83, 19, 18];

type Line = { readonly kind: 'typed' | 'printed' | 'mistake'; readonly text: string };

export function picture(): string {
  const blocks = blocksOf(PAGE);
  const at = blocks.findIndex(({ text }) => text.includes(MISTAKE));
  const typed = commandsIn(blocks[at]?.text ?? '');
  const printed = (blocks[at + 1]?.text ?? '').trimEnd().split('\n');
  if (typed.length !== printed.length) throw new Error(`${PAGE}: each command of the bad edit has to print one line`);
  const lines = typed.flatMap((command, i) => {
    // Readers do not need the output of `kubectl wait`.
    if (command.startsWith('kubectl wait')) return [];
    const rows = `$ ${command}`.split('\n').flatMap(wrapLine);
    return [
      ...rows.map((text): Line => ({ kind: text.includes(MISTAKE) ? 'mistake' : 'typed', text })),
      ...wrapLine(printed[i] ?? '').map((text): Line => ({ kind: 'printed', text })),
    ];
  });
  return drawSvg(lines);
}

/** Splits a shell block into commands. A heredoc belongs to its command. */
function commandsIn(text: string): readonly string[] {
  return text.match(/^.*<<'YAML'\n[\s\S]*?^YAML$|^.+$/gm) ?? [];
}

/** Wraps a line at spaces. */
function wrapLine(text: string): readonly string[] {
  if (text.length <= COLUMNS) return [text];
  const at = text.lastIndexOf(' ', COLUMNS);
  return [text.slice(0, at), ...wrapLine(`  ${text.slice(at + 1)}`)];
}

function drawSvg(lines: readonly Line[]): string {
  const [width, height] = [Math.ceil(COLUMNS * CHARACTER_WIDTH + 2 * MARGIN), lines.length * LINE_HEIGHT + 2 * MARGIN];
  const rows = lines.map(
    ({ kind, text }, i) => `  <text class="${kind}" x="${MARGIN}" y="${MARGIN + 14 + i * LINE_HEIGHT}">${escapeXml(text)}</text>\n`,
  );
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" font-family="ui-monospace, Menlo, Consolas, 'DejaVu Sans Mono', monospace" font-size="13" xml:space="preserve">
  <style>text { white-space: pre } .typed { fill: #f0f6fc } .printed { fill: #7ee787 } .mistake { fill: #ff7b72 }</style>
  <rect width="${width}" height="${height}" rx="8" fill="#161b22"/>
${rows.join('')}</svg>
`;
}

function escapeXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}

if (import.meta.main) writeFileSync(PICTURE, picture());
