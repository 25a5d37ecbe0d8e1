/** Output that all commands share: colours, redrawing, tables, JSON, YAML and trees. */

import { styleText } from 'node:util';
import { Option } from 'commander';
import { oneLine } from '../../lib/text/one-line.ts';
import { printYaml } from '../manifests/yaml-documents.ts';

export type Colour = 'green' | 'red' | 'yellow' | 'cyan' | 'dim' | 'bold' | 'inverse';
export type Paint = (colour: Colour, text: string) => string;

export const plain: Paint = (_, text) => text;
export const coloured: Paint = (colour, text) => styleText(colour, text, { validateStream: false });

/**
 * The output device. If it is not a terminal, `columns` and `rows` are null, and `paint` adds no
 * colour.
 */
export type Screen = {
  readonly columns: number | null;
  readonly rows: number | null;
  readonly paint: Paint;
  readonly write: (text: string) => void;
};

export function createScreen(out: NodeJS.WriteStream = process.stdout): Screen {
  const { env } = process;
  return {
    columns: out.isTTY ? out.columns : null,
    rows: out.isTTY ? out.rows : null,
    paint: out.isTTY && !env.NO_COLOR && env.TERM !== 'dumb' ? coloured : plain,
    write: (text) => void out.write(text),
  };
}

/** Ends each line with a line break. */
export function joinLines(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}

type Draw = (text: string) => void;

/** Writes a text only if it differs from the previous text. */
export function createLineWriter(write: Draw): Draw {
  let last = '';
  return (text) => {
    if (text !== last) write(text);
    last = text;
  };
}

/**
 * Draws each text over the previous one. The caller must cut lines to the terminal's width, because
 * wrapped lines are not counted. A text is cut to `rows` - 1 lines, because lines that have
 * scrolled away cannot be redrawn.
 */
export function createRedrawer(write: Draw, rows: number): Draw {
  let drawnLineCount = 0;
  return (text) => {
    const all = text === '' ? [] : text.trimEnd().split('\n');
    const visibleLines = all.length < rows ? all : [...all.slice(0, Math.max(0, rows - 2)), '…'];
    // ESC[nA moves the cursor up by n lines. ESC[J erases everything below the cursor.
    const moveUp = drawnLineCount > 0 ? `\u001b[${drawnLineCount}A` : '';
    write(`${moveUp}\u001b[J${joinLines(visibleLines)}`);
    drawnLineCount = visibleLines.length;
  };
}

export type Format = 'json' | 'yaml' | 'wide';

export function outputOption(): Option {
  return new Option('-o, --output <format>', 'another format').choices(['json', 'yaml', 'wide']);
}

/** The object as JSON or YAML. Null if the format is a table. */
export function renderStructured(object: unknown, format: Format | undefined): string | null {
  if (format === 'json') return `${JSON.stringify(object, null, 4)}\n`;
  return format === 'yaml' ? printYaml(object) : null;
}

/** Wraps objects in a `List`, as kubectl does. */
export function asList(items: readonly object[]): object {
  return { apiVersion: 'v1', kind: 'List', items };
}

/** Aligns columns as kubectl does, with three spaces between them. An empty cell shows `-`. */
export function renderTable(
  heads: readonly string[],
  rows: readonly (readonly string[])[],
): string {
  const cells = [heads, ...rows.map((row) => row.map((cell) => oneLine(cell) || '-'))];
  const widths = heads.map((_, i) => Math.max(...cells.map((row) => row[i]?.length ?? 0)));
  const renderRow = (row: readonly string[]) =>
    row.map((cell, i) => cell.padEnd(widths[i] ?? 0)).join('   ');
  return joinLines(cells.map((row) => renderRow(row).trimEnd()));
}

/** The cells of a row, by the heads of their columns. */
export type Row = Readonly<Record<string, string>>;

/** Like {@link renderTable}, with the heads of the first row. `hidden` columns are left out. */
export function renderRows(rows: readonly Row[], hidden: readonly string[]): string {
  const heads = Object.keys(rows[0] ?? {}).filter((head) => !hidden.includes(head));
  const cells = rows.map((row) => heads.map((head) => row[head] ?? ''));
  return renderTable(heads, cells);
}

export { duration as formatDuration } from '../dashboard/page/words.mjs';

/** A part of a line: plain text, or [colour, text]. */
export type Piece = string | readonly [Colour, string];

/** A node of the tree: its line, messages below the line, and its children. */
export type Branch = {
  readonly line: readonly Piece[];
  readonly message?: string | readonly string[] | undefined;
  readonly branches?: readonly Branch[];
};

/** Lines are cut at `columns`, and messages are wrapped there. Null means no limit. */
type RenderOptions = Pick<Screen, 'columns' | 'paint'>;

/** A message gets at least this width, even deep in the tree. */
const MIN_MESSAGE_COLUMNS = 20;

export function renderTree(root: Branch, options: RenderOptions): string {
  return joinLines(renderBranch(root, '', '', options).map((line) => line.trimEnd()));
}

/**
 * Returns the lines of a branch and of its children. `firstPrefix` begins its own line, and
 * `prefix` begins all other lines.
 */
function renderBranch(
  { line, message, branches = [] }: Branch,
  firstPrefix: string,
  prefix: string,
  options: RenderOptions,
): string[] {
  const columns = options.columns ?? Infinity;
  const indent = `${prefix}${branches.length > 0 ? '│  ' : '   '}`;
  const width = Math.max(MIN_MESSAGE_COLUMNS, columns - indent.length);
  const messageLines = [message || []].flat().flatMap((it) => wrapText(oneLine(it), width));
  const childLines = branches.flatMap((branch, i) => {
    const [connector, below] = i === branches.length - 1 ? ['└─ ', '   '] : ['├─ ', '│  '];
    return renderBranch(branch, prefix + connector, prefix + below, options);
  });
  return [
    firstPrefix + paintLine(line, columns - firstPrefix.length, options.paint),
    ...messageLines.map((it) => indent + it),
    ...childLines,
  ];
}

function paintLine(line: readonly Piece[], columns: number, paint: Paint): string {
  let columnsLeft = columns;
  return line
    .map((piece) => {
      const text = typeof piece === 'string' ? piece : piece[1];
      const shown = text.slice(0, Math.max(0, columnsLeft));
      columnsLeft -= shown.length;
      return typeof piece === 'string' ? shown : paint(piece[0], shown);
    })
    .join('');
}

/** Wraps between words. A word that is longer than a line is split. */
function wrapText(text: string, columns: number): readonly string[] {
  if (text.length <= columns) return [text];
  const space = text.lastIndexOf(' ', columns);
  const end = space > 0 ? space : columns;
  return [text.slice(0, end), ...wrapText(text.slice(end).trimStart(), columns)];
}

const BAR_CELLS = 20;

/** A bar such as `[██████████░░░░░░░░░░] 2 of 4`. Rounding never makes it full or empty. */
export function progressBar(count: number, total: number): readonly Piece[] {
  const rounded = Math.min(
    BAR_CELLS - 1,
    Math.max(count > 0 ? 1 : 0, Math.round((count / total) * BAR_CELLS)),
  );
  const cells = count >= total ? BAR_CELLS : rounded;
  const filled = total === 0 ? 0 : cells;
  return [
    '[',
    ['green', '█'.repeat(filled)],
    ['dim', '░'.repeat(BAR_CELLS - filled)],
    `] ${count} of ${total}`,
  ];
}
