/**
 * Runs the scripts in test/node-only/scenarios/renewals. They show what rolls out when people edit
 * the sources A and B while a machine renews the Secret P. `A1` is version 1 of A.
 *
 * - `> A1 P1` applies these versions.
 * - `> A1 fails` and `> A1 needs P1` declare which combinations the app cannot run.
 * - Indented lines are the expected output: what the pods got. `UPDATE=1` rewrites them.
 */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';

/** Whether an app runs with that config and that Secret. */
export type Fits = (written: string, renewed: string) => boolean;

/**
 * Applies new versions of the hand-edited and the renewed sources. Returns what the pods got, such
 * as `A1 B0 P1 runs`.
 */
type Change = (written: string, renewed: string) => Promise<readonly string[]> | readonly string[];

const FOLDER = new URL('../node-only/scenarios/renewals/', import.meta.url);

/** Registers a test for each script. `open` sets up the system under test. */
export function testRenewals(title: string, open: (fits: Fits) => Change | Promise<Change>): void {
  for (const file of readdirSync(FOLDER))
    test(`${title}: ${file}`, async () => {
      const script = readFileSync(new URL(file, FOLDER), 'utf8');
      const transcript = await replay(script, open);
      if (process.env['UPDATE']) writeFileSync(new URL(file, FOLDER), transcript);
      else assert.equal(transcript, script);
    });
}

async function replay(
  script: string,
  open: (fits: Fits) => Change | Promise<Change>,
): Promise<string> {
  const lines = script.split('\n').filter((line) => !line.startsWith('  '));
  const rules = lines.flatMap((line) => {
    const [, version, needed] = /^> (\w\d) (?:fails|needs (\w\d))$/.exec(line) ?? [];
    return version === undefined ? [] : [{ version, needed }];
  });
  const change = await open((written, renewed) => {
    const versions = `${written} ${renewed}`.split(' ');
    return rules.every(
      ({ version, needed }) =>
        !versions.includes(version) || (needed !== undefined && versions.includes(needed)),
    );
  });
  const live = new Map(['A', 'B', 'P'].map((source) => [source, `${source}0`]));
  const transcript: string[] = [];
  for (const line of lines) {
    transcript.push(line);
    const appliesVersions = /^>( \w\d)+$/.test(line);
    if (!appliesVersions) continue;
    for (const version of line.slice(2).split(' ')) live.set(version.slice(0, 1), version);
    const [a, b, p = ''] = live.values();
    const got = await change(`${a} ${b}`, p);
    transcript.push(...(got.length === 0 ? ['nothing'] : got).map((it) => `  ${it}`));
  }
  return transcript.join('\n');
}
