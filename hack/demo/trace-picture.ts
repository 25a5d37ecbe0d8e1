/** Draws docs/pictures/trace.svg, the trace of a rollout. The pods are fake, and the spans come from the operator's real code. */

import { writeFileSync } from 'node:fs';
import { aFleet, aPolicy, change } from '../../test/fleet/index.ts';
import { trace } from '../../test/fleet/trace.ts';
import type { Span } from '../../operator/report/traces/traces.ts';

const PICTURE = 'docs/pictures/trace.svg';
/** The second at which wave 2 is approved. */
const APPROVAL_SECOND = 15;
const REFUSAL = 'unknown key "timeot"';
const [WIDTH, NAME_COLUMN_WIDTH, ROW_HEIGHT, MARGIN] = [820, 250, 24, 16];

export function tracePicture(): string {
  return drawSvg(rowsOf(spansOfRollout(), null, 0));
}

/** Wave 2 needs an approval. Then a pod refuses the edit. */
function spansOfRollout(): readonly Span[] {
  const wave = { bakeMs: 6_000, approval: false, spread: null };
  const waves = [
    { ...wave, upTo: 1 },
    { ...wave, upTo: '100%', approval: true },
  ] as const;
  const fleet = aFleet(4, aPolicy({ waves, gates: [{ kind: 'job', name: 'errors' }] as never }));
  fleet.reconcile();
  for (const { name } of fleet.scriptedPods.values()) change(fleet, name, { running: { revision: 'r1', at: fleet.now, proof: 'Booted' } });
  fleet.reconcile();
  fleet.source = { kind: 'present', revision: 'r2' };
  return trace(fleet, 40, {
    answer: ({ name, asked }, second) => {
      const isRefusal = name === 'pod-3' && second >= APPROVAL_SECOND && asked?.revision === 'r2';
      const stepsMs = { assign: 40, swap: 5, fire: 30, verify: 125 + 90 * Number(name.at(-1)), ...(isRefusal && { back: 150 }) };
      return { tookMs: Object.values(stepsMs).reduce((sum, ms) => sum + ms), stepsMs, ...(isRefusal && { refusal: REFUSAL }) };
    },
    happen: (second) => {
      const approve = second < APPROVAL_SECOND ? null : { by: 'alice', reason: null, wave: 2 };
      fleet.actions = { abort: null, pause: null, promote: null, approve };
    },
  });
}

type Row = { readonly span: Span; readonly depth: number };

/** Only two reloads show their steps: the canary's, and the one that was refused. */
function rowsOf(spans: readonly Span[], parentSpanId: string | null, depth: number): readonly Row[] {
  return spans
    .filter(({ parentId }) => parentId === parentSpanId)
    .toSorted((a, b) => a.start - b.start || b.end - a.end)
    .flatMap((span) => {
      const isFolded = span.name === 'reload' && span.error === null && span !== spans.find(({ name }) => name === 'reload');
      return [{ span, depth }, ...(isFolded ? [] : rowsOf(spans, span.spanId, depth + 1))];
    });
}

function drawSvg(rows: readonly Row[]): string {
  const [root] = rows;
  if (root === undefined) throw new Error('there is no trace');
  const { start, end } = root.span;
  const scale = (WIDTH - NAME_COLUMN_WIDTH - 2 * MARGIN - 70) / (end - start);
  const height = rows.length * ROW_HEIGHT + 2 * MARGIN;
  const lines = rows.map(({ span, depth }, i) => {
    const [x, y, width] = [
      NAME_COLUMN_WIDTH + MARGIN + (span.start - start) * scale,
      MARGIN + i * ROW_HEIGHT,
      Math.max(2, (span.end - span.start) * scale),
    ];
    const kind = span.error === null ? 'good' : 'bad';
    const pod = span.fields['k8s.pod.name'];
    const label = [
      formatDuration(span.end - span.start),
      ...(pod === undefined ? [] : [pod, ...(span.error === null ? [] : [span.error])]),
    ].join(', ');
    // If the label does not fit after the bar, it goes before the bar.
    const [at, anchor] = x + width > WIDTH - 200 && x > NAME_COLUMN_WIDTH + 200 ? [x - 6, 'end'] : [x + width + 6, 'start'];
    return `  <text class="text" x="${MARGIN + depth * 16}" y="${y + 16}">${span.name}</text>
  <rect class="${kind}" x="${round(x)}" y="${y + 5}" width="${round(width)}" height="14" rx="2"/>
  <text class="soft" x="${round(at)}" y="${y + 16}" text-anchor="${anchor}" font-size="12">${escapeXml(label)}</text>
`;
  });
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" role="img" aria-labelledby="title" font-family="system-ui, -apple-system, 'Segoe UI', 'DejaVu Sans', sans-serif" font-size="13">
  <title id="title">The trace of a rollout: two waves with their pods and gates, the wait for an approval, and a pod that refused</title>
  <style>
    .page { fill: #ffffff; stroke: #d0d7de } .text { fill: #1f2328 } .soft { fill: #59636e } .good { fill: #1a7f37 } .bad { fill: #cf222e }
    @media (prefers-color-scheme: dark) { .page { fill: #0d1117; stroke: #3d444d } .text { fill: #f0f6fc } .soft { fill: #9198a1 } .good { fill: #3fb950 } .bad { fill: #f85149 } }
  </style>
  <rect class="page" x="0.5" y="0.5" width="${WIDTH - 1}" height="${height - 1}" rx="8"/>
${lines.join('')}</svg>
`;
}

function escapeXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}

function formatDuration(ms: number): string {
  return ms < 1000 ? `${ms} ms` : `${round(ms / 1000)} s`;
}

if (import.meta.main) writeFileSync(PICTURE, tracePicture());
