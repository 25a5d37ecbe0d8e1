import { oneLine } from '../../lib/text/one-line.ts';
import type { Colour, Paint } from './screen.ts';

/** A part of a line: plain text, or [colour, text]. */
export type Piece = string | readonly [Colour, string];

/** A node of the tree: its line, a message below the line, and its children. */
export type Branch = { readonly line: readonly Piece[]; readonly message?: string | undefined; readonly branches?: readonly Branch[] };

/** Lines are cut at `columns`, and messages are wrapped there. Null means no limit. */
export type RenderOptions = { readonly columns: number | null; readonly paint: Paint };

/** A message gets at least this width, even deep in the tree. */
const MIN_MESSAGE_COLUMNS = 20;

export function renderTree(root: Branch, options: RenderOptions): string {
  return [...renderBranch(root, '', '', options), ...renderChildren(root, '', options)].map((line) => `${line.trimEnd()}\n`).join('');
}

function renderChildren({ branches = [] }: Branch, indent: string, options: RenderOptions): readonly string[] {
  return branches.flatMap((branch, i) => {
    const isLast = i === branches.length - 1;
    const childPrefix = `${indent}${isLast ? '   ' : '│  '}`;
    return [
      ...renderBranch(branch, `${indent}${isLast ? '└─ ' : '├─ '}`, childPrefix, options),
      ...renderChildren(branch, childPrefix, options),
    ];
  });
}

function renderBranch(
  { line, message, branches = [] }: Branch,
  firstPrefix: string,
  childPrefix: string,
  options: RenderOptions,
): readonly string[] {
  const indent = `${childPrefix}${branches.length > 0 ? '│  ' : '   '}`;
  const messageLines = message
    ? wrapText(oneLine(message), options.columns === null ? null : Math.max(MIN_MESSAGE_COLUMNS, options.columns - indent.length))
    : [];
  return [
    firstPrefix + paintLine(line, options.columns === null ? null : options.columns - firstPrefix.length, options.paint),
    ...messageLines.map((it) => indent + it),
  ];
}

function paintLine(line: readonly Piece[], columns: number | null, paint: Paint): string {
  let columnsLeft = columns ?? Number.POSITIVE_INFINITY;
  return line
    .map((piece) => {
      const text = typeof piece === 'string' ? piece : piece[1];
      const shown = text.length <= columnsLeft ? text : text.slice(0, Math.max(0, columnsLeft));
      columnsLeft -= shown.length;
      return typeof piece === 'string' ? shown : paint(piece[0], shown);
    })
    .join('');
}

/** Wraps between words. A word that is longer than a line is split. */
function wrapText(text: string, columns: number | null): readonly string[] {
  if (columns === null || text.length <= columns) return [text];
  const space = text.lastIndexOf(' ', columns);
  const end = space > 0 ? space : columns;
  return [text.slice(0, end), ...wrapText(text.slice(end).trimStart(), columns)];
}

const BAR_CELLS = 20;

/** A bar such as `[██████████░░░░░░░░░░] 2 of 4`. Rounding never makes it full or empty. */
export function progressBar(count: number, total: number): readonly Piece[] {
  const share = total === 0 ? 0 : count / total;
  const filledCells = count >= total ? BAR_CELLS : Math.min(BAR_CELLS - 1, Math.max(count > 0 ? 1 : 0, Math.round(share * BAR_CELLS)));
  return [
    '[',
    ['green', '█'.repeat(total === 0 ? 0 : filledCells)],
    ['dim', '░'.repeat(total === 0 ? BAR_CELLS : BAR_CELLS - filledCells)],
    `] ${count} of ${total}`,
  ];
}
