/**
 * `make suite NAME=twin` plays a story (a test case) on a protected workload and on an unprotected
 * twin. `drawStory` generates a random story from a seed. ../README.md explains its notation. For
 * example, `operator=0 operator=2` is an outage: the operator is scaled to zero and back.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endsWell, isBad, listHeads } from './commits.ts';
import { drawStory } from './draw.ts';
import { FIRST_AUTO_SEED } from './draw-auto.ts';
import { FIRST_HARM_SEED } from './draw-harms.ts';
import { findConflict } from './shape.ts';
import { formatOutages, formatStory, parseStory } from './story.ts';

const drawMany = (first = 0) => Array.from({ length: 200 }, (_, at) => drawStory(first + at));
const drawAllKinds = () => [0, FIRST_HARM_SEED, FIRST_AUTO_SEED].flatMap((it) => drawMany(it));

test('a drawn story can be replayed from its seed, and from its text', () => {
  assert.deepEqual(drawAllKinds().map(formatStory).map(parseStory), drawAllKinds());
});

test('each drawn story can be played, and ends on good objects', () => {
  for (const story of drawAllKinds()) {
    assert.ok(endsWell(story), formatStory(story));
    for (const head of listHeads(story)) assert.equal(findConflict(head), null, formatStory(story));
  }
});

test('seeds draw the rare shapes and steps, too', () => {
  const text = drawMany().map(formatStory).join('\n');
  const words = 'DaemonSet OnDelete =sidecar =restart hpa= quota= claim= =real picky-image unlabel';
  const more = 'typeOnly workloads=2 again refuse=status refuse=deletes allow';
  for (const word of `${words} ${more}`.split(' ')) assert.ok(text.includes(word), word);
});

test('any four seeds of harm in a row risk each harm', () => {
  const harms = [/ write edit /, /login=1 .* revoke/, /image migrate /, /(rollout-status .*){2}/];
  const texts = drawMany(FIRST_HARM_SEED).map(formatStory);
  for (const [index, text] of texts.entries()) assert.match(text, harms[index % 4] ?? /^$/);
});

test('any four seeds of Auto in a row have each kind of app, and end with a wait', () => {
  const kinds = [/watches=1/, /pods=real/, /^(?!.*(watches|pods)=)/, /StatefulSet/];
  for (const [index, text] of drawMany(FIRST_AUTO_SEED).map(formatStory).entries()) {
    assert.match(text, kinds[index % 4] ?? /^$/);
    assert.match(text, /auto=1 .* reload-wait$/);
  }
});

test('an even seed lets two bad commits to several pods run to their end', () => {
  for (const story of drawMany().filter((_, seed) => seed % 2 === 0)) {
    const heads = listHeads(story);
    const awaited = heads.filter(
      ({ value, replicas }, at) => story.steps[at]?.kind === 'rest' && isBad(value) && replicas > 1,
    );
    assert.ok(new Set(awaited.map(({ value }) => value)).size >= 2, formatStory(story));
  }
});

test('seeds draw two outages, and the part always comes back', () => {
  const outages = new Set(drawMany().map(formatOutages));
  assert.deepEqual(outages, new Set(['', 'operator=0 operator=2', 'webhook=0 webhook=2']));
});
