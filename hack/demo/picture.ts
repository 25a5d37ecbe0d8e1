/** Draws two SVG pictures for the docs: a terminal with a bad edit, and the trace of a rollout. */

import { writeFileSync } from 'node:fs';
import type { Span } from '../../operator/report/traces/spans.ts';
import { aCluster, aPolicy, change } from '../../test/node-only/fake-cluster/index.ts';
import { trace } from '../../test/node-only/fake-cluster/trace.ts';
import { blocksOf } from '../../test/support/pages.ts';

const PAGE = 'docs/tutorials/quickstart.md';
const MISTAKE = 'keepalive_timeot';
const COLUMNS = 100;
// Sizes in pixels.
const CHARACTER_WIDTH = 7.83;
const LINE_HEIGHT = 19;
const MARGIN = 18;

type Line = { readonly kind: 'typed' | 'printed' | 'mistake'; readonly text: string };

/**
 * The terminal in README.md, from the bad edit in the quickstart. A cluster test checks the output
 * on that page.
 */
export function picture(): string {
  const blocks = blocksOf(PAGE);
  const at = blocks.findIndex(({ text }) => text.includes(MISTAKE));
  const typed = commandsIn(blocks[at]?.text ?? '');
  const printed = (blocks[at + 1]?.text ?? '').trimEnd().split('\n');
  // The first and the last command print one line each.
  const outputs = [printed.slice(0, 1), printed.slice(1, -1), printed.slice(-1)];
  if (typed.length !== outputs.length)
    throw new Error(`${PAGE}: the bad edit has to have three commands`);
  const lines = typed.flatMap((command, i) => {
    const rows = `$ ${command}`.split('\n').flatMap(wrapLine);
    return [
      ...rows.map((text): Line => ({ kind: text.includes(MISTAKE) ? 'mistake' : 'typed', text })),
      ...(outputs[i] ?? []).flatMap(wrapLine).map((text): Line => ({ kind: 'printed', text })),
    ];
  });
  return drawTerminal(lines);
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

function drawTerminal(lines: readonly Line[]): string {
  const width = Math.ceil(COLUMNS * CHARACTER_WIDTH + 2 * MARGIN);
  const height = lines.length * LINE_HEIGHT + 2 * MARGIN;
  const rows = lines.map(
    ({ kind, text }, i) =>
      `  <text class="${kind}" x="${MARGIN}" y="${MARGIN + 14 + i * LINE_HEIGHT}">${escapeXml(text)}</text>\n`,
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

/** The second at which wave 2 is approved. */
const APPROVAL_SECOND = 15;
const REFUSAL = 'unknown key "timeot"';
// Sizes in pixels.
const TRACE_WIDTH = 820;
const NAME_COLUMN_WIDTH = 250;
const ROW_HEIGHT = 24;
const TRACE_MARGIN = 16;
const DURATION_LABEL_WIDTH = 70;
const LONG_LABEL_WIDTH = 200;
const LABEL_GAP = 6;

/** The trace of a rollout. The pods are fake, and the spans come from the operator's real code. */
export function tracePicture(): string {
  return drawTrace(rowsOf(spansOfRollout(), null, 0));
}

/** Wave 2 needs an approval. Then a pod refuses the edit. */
function spansOfRollout(): readonly Span[] {
  const wave = { bakeMs: 6_000, approval: false, spread: null };
  const waves = [
    { ...wave, upTo: 1 },
    { ...wave, upTo: '100%', approval: true },
  ] as const;
  const fake = aCluster(4, aPolicy({ waves, gates: [{ kind: 'job', name: 'errors' }] as never }));
  fake.reconcile();
  for (const { name } of fake.scriptedPods.values())
    change(fake, name, { running: { revision: 'r1', at: fake.now, proof: 'Booted' } });
  fake.reconcile();
  fake.source = { kind: 'present', revision: 'r2' };
  return trace(fake, 40, {
    refusalOf: ({ name, asked }, second) => {
      const isRefusal = name === 'pod-3' && second >= APPROVAL_SECOND && asked?.revision === 'r2';
      return isRefusal ? REFUSAL : undefined;
    },
    happen: (second) => {
      const approve = second < APPROVAL_SECOND ? null : { by: 'alice', reason: null, wave: 2 };
      fake.actions = { abort: null, pause: null, promote: null, approve };
    },
  });
}

type Row = { readonly span: Span; readonly depth: number };

function rowsOf(
  spans: readonly Span[],
  parentSpanId: string | null,
  depth: number,
): readonly Row[] {
  return spans
    .filter(({ parentId }) => parentId === parentSpanId)
    .toSorted((a, b) => a.start - b.start || b.end - a.end)
    .flatMap((span) => [{ span, depth }, ...rowsOf(spans, span.spanId, depth + 1)]);
}

function drawTrace(rows: readonly Row[]): string {
  const [root] = rows;
  if (root === undefined) throw new Error('there is no trace');
  const { start, end } = root.span;
  const scale =
    (TRACE_WIDTH - NAME_COLUMN_WIDTH - 2 * TRACE_MARGIN - DURATION_LABEL_WIDTH) / (end - start);
  const height = rows.length * ROW_HEIGHT + 2 * TRACE_MARGIN;
  const lines = rows.map(({ span, depth }, i) => {
    const x = NAME_COLUMN_WIDTH + TRACE_MARGIN + (span.start - start) * scale;
    const y = TRACE_MARGIN + i * ROW_HEIGHT;
    const width = Math.max(2, (span.end - span.start) * scale);
    const kind = span.error === null ? 'good' : 'bad';
    // The rollout repeats the error of its wave.
    const details = span.error === null || depth === 0 ? [] : [span.error];
    const label = [formatDuration(span.end - span.start), ...details].join(', ');
    // If the label does not fit after the bar, it goes before the bar.
    const isLabelBefore =
      x + width > TRACE_WIDTH - LONG_LABEL_WIDTH && x > NAME_COLUMN_WIDTH + LONG_LABEL_WIDTH;
    const labelX = isLabelBefore ? x - LABEL_GAP : x + width + LABEL_GAP;
    const anchor = isLabelBefore ? 'end' : 'start';
    return `  <text class="text" x="${TRACE_MARGIN + depth * 16}" y="${y + 16}">${span.name}</text>
  <rect class="${kind}" x="${round(x)}" y="${y + 5}" width="${round(width)}" height="14" rx="2"/>
  <text class="soft" x="${round(labelX)}" y="${y + 16}" text-anchor="${anchor}" font-size="12">${escapeXml(label)}</text>
`;
  });
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${TRACE_WIDTH} ${height}" role="img" aria-labelledby="title" font-family="system-ui, -apple-system, 'Segoe UI', 'DejaVu Sans', sans-serif" font-size="13">
  <title id="title">The trace of a rollout: two waves with their gates, the wait for an approval, and a pod that refused</title>
  <style>
    .page { fill: #ffffff; stroke: #d0d7de } .text { fill: #1f2328 } .soft { fill: #59636e } .good { fill: #1a7f37 } .bad { fill: #cf222e }
    @media (prefers-color-scheme: dark) { .page { fill: #0d1117; stroke: #3d444d } .text { fill: #f0f6fc } .soft { fill: #9198a1 } .good { fill: #3fb950 } .bad { fill: #f85149 } }
  </style>
  <rect class="page" x="0.5" y="0.5" width="${TRACE_WIDTH - 1}" height="${height - 1}" rx="8"/>
${lines.join('')}</svg>
`;
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}

function formatDuration(ms: number): string {
  return ms < 1000 ? `${ms} ms` : `${round(ms / 1000)} s`;
}

if (import.meta.main) {
  writeFileSync('docs/pictures/bad-edit.svg', picture());
  writeFileSync('docs/pictures/trace.svg', tracePicture());
}
