/**
 * Simulates the public outages of docs/operations/measurements.md, and checks the docs against the
 * results. `tell` plays an outage with the default policy (`byDefault`), and with the settings that
 * the page recommends for it (`remedied`). `had` is the number of pods that got the bad edit.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { OUTAGES } from './outages.ts';
import { tableOf, tell } from './told.ts';

const page = readFileSync('docs/operations/measurements.md', 'utf8');
const results = OUTAGES.map(tell);

test('the table in docs/operations/measurements.md matches the simulated outages', () => {
  assert.equal(/^\| outage [\s\S]*?\n(?=\n)/m.exec(page)?.[0], tableOf(results));
});

test('docs/operations/measurements.md shows the settings that were played, and each of them stops its outage at one pod', () => {
  for (const { outage, remedied } of results) {
    if (outage.remedy?.settings === undefined) continue;
    assert.ok(
      page.includes(`\`\`\`yaml\n${outage.remedy.settings}\`\`\``),
      `${outage.who}, ${outage.when}`,
    );
    assert.equal(remedied?.had, 1);
  }
});

test('the docs count them: four stop by default, and three with the settings of the page', () => {
  assert.match(page, /^The default settings stop four of these eight outages\. Three need a gate/m);
  assert.equal(results.filter(({ byDefault }) => byDefault.isStopped).length, 4);
  assert.equal(results.filter(({ remedied }) => remedied?.isStopped).length, 3);
});
