/**
 * `make judge`: records real programs, replays rollouts on the recordings, and prints the tables of docs/concepts/errors.md.
 * A recording is kept under its name, which is the first argument. Tune the gate on one name, and report on another.
 */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';
import { PROGRAMS } from './programs.ts';
import { record, type Recording } from './record.ts';
import { type Case, countRecording, replay, type Result } from './replay.ts';

const REPLAYS = 1000;
const HARMLESS: Readonly<Record<string, Case>> = {
  'no change': {},
  'warm-up of up to 80 s': { coldFor: 6 },
  'outage of the database': { hasOutage: true },
  'a pod with 4 times the errors': { canary: 'worse' },
};
const BAD: Readonly<Record<string, Case>> = {
  'wrong upstream': { canary: 'upstream' },
  'wrong password': { canary: 'password' },
  'timeout too short': { canary: 'timeout' },
  'route gone': { canary: 'route' },
  '5 % errors': { canary: 'rare' },
  'wrong upstream, 12 requests a minute': { canary: 'upstream', traffic: 0.05 },
};

const installed = execFileSync(`${import.meta.dirname}/install.sh`, { encoding: 'utf8' }).trim();
const folder = `${installed}/${process.argv[2] || 'report'}`;
mkdirSync(folder, { recursive: true });
const names = Object.keys(PROGRAMS).filter((name) =>
  new RegExp(process.env['ONLY'] ?? '').test(name),
);
const columns = (await Promise.all(names.map(loadColumns))).flat();

const rowOf = (cells: readonly (string | number)[]) => console.log(`| ${cells.join(' | ')} |`);
rowOf([
  `refused, of ${REPLAYS}`,
  ...columns.map(({ name }) => name),
  'all: first suspicion',
  'all: a release',
  'all: limit of 1 %',
  'all: Mann-Whitney',
]);
rowOf(['---', ...[...columns, 1, 2, 3, 4].map(() => '--:')]);
for (const [name, given] of Object.entries({ ...HARMLESS, ...BAD })) {
  let seed = 1;
  const random = () => (seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647;
  const results = columns.map(({ counts }) =>
    Array.from({ length: REPLAYS }, () => replay(counts, given, random)),
  );
  const count = (some: readonly Result[], rule: keyof Result) =>
    Math.round((REPLAYS * some.filter((it) => it[rule]).length) / some.length);
  const overAll = (['suspected', 'release', 'fixedLimit', 'mannWhitney'] as const).map((rule) =>
    count(results.flat(), rule),
  );
  rowOf([
    `${name in HARMLESS ? 'harmless' : 'bad'}: ${name}`,
    ...results.map((it) => count(it, 'refused')),
    ...overAll,
  ]);
}

/** A program with a metrics page has two columns: with its logs alone, and with its page too. */
async function loadColumns(name: string, i: number) {
  const file = `${folder}/${name}.json.gz`;
  if (!existsSync(file))
    writeFileSync(file, gzipSync(JSON.stringify(await record(name, installed, 21_000 + 100 * i))));
  const recording = JSON.parse(gunzipSync(readFileSync(file)).toString()) as Recording;
  const hasPages = recording['a']?.some(({ page }) => page !== null);
  return [
    { name, counts: countRecording(recording, false) },
    ...(hasPages ? [{ name: '+ page', counts: countRecording(recording, true) }] : []),
  ];
}
