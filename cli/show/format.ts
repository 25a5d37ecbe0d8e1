import { Option } from 'commander';
import { stringify } from 'yaml';
import { oneLine } from '../../lib/text/one-line.ts';

export type Format = 'json' | 'yaml' | 'wide';

export function outputOption(): Option {
  return new Option('-o, --output <format>', 'another format').choices(['json', 'yaml', 'wide']);
}

/** The object as JSON or YAML. Null if the format is a table. */
export function renderStructured(object: unknown, format: Format | undefined): string | null {
  switch (format) {
    case 'json':
      return `${JSON.stringify(object, null, 4)}\n`;
    case 'yaml':
      return stringify(object);
    case 'wide':
    case undefined:
      return null;
  }
}

/** Wraps objects in a `List`, as kubectl does. */
export function asList(items: readonly object[]): object {
  return { apiVersion: 'v1', kind: 'List', items };
}

/** Aligns columns as kubectl does, with three spaces between them. An empty cell shows `-`. */
export function renderTable(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  const cells = [heads, ...rows.map((row) => row.map((cell) => oneLine(cell) || '-'))];
  const widths = heads.map((_, i) => Math.max(...cells.map((row) => row[i]?.length ?? 0)));
  return cells
    .map(
      (row) =>
        `${row
          .map((cell, i) => cell.padEnd(widths[i] ?? 0))
          .join('   ')
          .trimEnd()}\n`,
    )
    .join('');
}

const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1000],
] as const;

/** Formats a duration as kubectl does: `42s`, `10m`, `3h`, `12d`. A negative duration, from clock skew, is `0s`. */
export function formatDuration(ms: number): string {
  // A unit above seconds is used from 2 on: 90 seconds are `90s`, and 120 seconds are `2m`.
  const [unit, length] = UNITS.find(([, length]) => ms >= length * (length > 1000 ? 2 : 1)) ?? ['s', 1000];
  return `${Math.max(0, Math.floor(ms / length))}${unit}`;
}
