import { oneLine } from '../../lib/text/one-line.ts';
import type { Colour, Paint } from './screen.ts';

export type Piece = string | readonly [Colour, string];

/** A node of the tree: its line, a message below the line, and its children. */
export type Branch = { readonly line: readonly Piece[]; readonly message?: string | undefined; readonly branches?: readonly Branch[] };

/** Lines are cut at `columns`, and messages are wrapped there. Null means no limit. */
export type Width = { readonly columns: number | null; readonly paint: Paint };

/** A message gets at least this width, even deep in the tree. */
const MIN_MESSAGE_COLUMNS = 20;

export function renderTree(root: Branch, width: Width): string {
  return [...renderBranch(root, '', '', width), ...renderChildren(root, '', width)].map((line) => `${line.trimEnd()}\n`).join('');
}

function renderChildren({ branches = [] }: Branch, indent: string, width: Width): readonly string[] {
  return branches.flatMap((branch, i) => {
    const isLast = i === branches.length - 1;
    const rest = `${indent}${isLast ? '   ' : '│  '}`;
    return [...renderBranch(branch, `${indent}${isLast ? '└─ ' : '├─ '}`, rest, width), ...renderChildren(branch, rest, width)];
  });
}

function renderBranch({ line, message, branches = [] }: Branch, first: string, rest: string, width: Width): readonly string[] {
  const indent = `${rest}${branches.length > 0 ? '│  ' : '   '}`;
  const reason = message
    ? wrapText(oneLine(message), width.columns === null ? null : Math.max(MIN_MESSAGE_COLUMNS, width.columns - indent.length))
    : [];
  return [
    first + paintLine(line, width.columns === null ? null : width.columns - first.length, width.paint),
    ...reason.map((it) => indent + it),
  ];
}

function paintLine(line: readonly Piece[], columns: number | null, paint: Paint): string {
  let left = columns ?? Number.POSITIVE_INFINITY;
  return line
    .map((piece) => {
      const text = typeof piece === 'string' ? piece : piece[1];
      const shown = text.length <= left ? text : text.slice(0, Math.max(0, left));
      left -= shown.length;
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

const CELLS = 20;

/** A bar such as `[██████████░░░░░░░░░░] 2 of 4`. Rounding never makes it full or empty. */
export function progressBar(count: number, of: number): readonly Piece[] {
  const share = of === 0 ? 0 : count / of;
  const full = count >= of ? CELLS : Math.min(CELLS - 1, Math.max(count > 0 ? 1 : 0, Math.round(share * CELLS)));
  return ['[', ['green', '█'.repeat(of === 0 ? 0 : full)], ['dim', '░'.repeat(of === 0 ? CELLS : CELLS - full)], `] ${count} of ${of}`];
}
