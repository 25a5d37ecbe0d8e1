import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { INITIAL_PROGRESS } from '../model/progress.ts';
import { listReasons, type PodFailure } from '../model/reasons.ts';
import type { Progress } from '../model/situation.ts';
import type { SourceContent } from '../sources/content.ts';
import { cut } from '../text/cut.ts';
import { buildStatus } from './policy-status.ts';
import { summarizeChange, toProse } from './prose.ts';

const DIGEST = 'f963294a80318eb1';
const NOTES = { summary: 'ConfigMap web, a.conf' };
const ROLLING = { ...INITIAL_PROGRESS, rollout: 3, candidate: DIGEST };

function aFailure(text: string): Progress {
  const failure = { reason: 'PodNotReady', revision: DIGEST } as const;
  const quarantined = [{ ...failure, at: 0, rollout: 3, message: text }];
  return { ...ROLLING, candidate: null, quarantined, reasons: [{ ...failure, text }] };
}

test('no reason and no scenario puts a long digest into a message, and fields keep theirs', () => {
  const ofReasons = listReasons().map(({ words }) => words.replaceAll('…', DIGEST));
  const ofScenarios = globSync('test/node-only/scenarios/**/*.txt')
    .flatMap(
      (file) =>
        readFileSync(file, 'utf8').match(
          /(?<=^ +(Healthy|Progressing|Paused|Degraded), .*?: ).*/gm,
        ) ?? [],
    )
    // An app's answer in quotes is a value, and stays whole.
    .map((message) => message.replaceAll(/\br\d+(-\w+)*\b(?!")/g, DIGEST));
  assert.ok(ofScenarios.length > 100);
  const rest = {
    metadata: { name: 'web', namespace: 'shop' },
    generation: 1,
    memory: NOTES,
    revisions: [],
    observed: [],
    pods: [],
    departing: 0,
    assignments: [],
    now: 0,
  };
  for (const message of new Set([...ofReasons, ...ofScenarios])) {
    const conditions = [{ type: 'Ready', status: 'False', reason: 'Baking', message }] as const;
    const publicStatus = {
      phase: 'Progressing',
      message,
      conditions,
      findings: [],
      verdicts: [],
      failing: [],
      protectedCount: 0,
      changesAt: null,
    } as const;
    const status = buildStatus({ ...rest, progress: ROLLING, publicStatus }, undefined);
    assert.doesNotMatch(`${status.message} ${toProse(message, ROLLING)}`, /[0-9a-f]{9}/);
    assert.equal(status.conditions?.[0]?.message, status.message);
    assert.equal(status.candidateRevision, DIGEST);
  }
});

for (const text of [
  `web-config-${DIGEST}`,
  `kubectl logs -n ${DIGEST}`,
  `answered "${DIGEST}"`,
  '0.1234567890123456',
  'gate bytes: 1125899906842624 is above 5',
  DIGEST.repeat(4),
])
  test(`${text} stays whole`, () => assert.equal(toProse(text, ROLLING), text));

test('a revision without a letter is cut too', () => {
  const stable = '1234567890123456';
  assert.equal(toProse(`back on ${stable}`, { ...ROLLING, stable }), 'back on 12345678');
});

test('a failure names the probe and its answer', () => {
  const failedProbe = { pod: 'web-1', kind: 'readiness', answer: 'GET / answered 503' };
  const say = (failure: PodFailure, text = failure.message) =>
    toProse(text, { ...aFailure(text), podFailures: [failure] }, { failedProbe });
  assert.equal(
    say({
      pod: 'web-1',
      message: 'web-1 failed its readiness probe after the reload',
      probe: 'readiness',
    }),
    'web-1 failed its readiness probe after the reload (GET / answered 503)',
  );
  assert.match(
    say({ pod: 'web-1', message: `web-1 runs ${DIGEST}` }, `web-1 runs ${DIGEST}; more`),
    /runs f963294a \(its readiness probe failed: GET \/ answered 503\); more$/,
  );
  assert.doesNotMatch(say({ pod: 'web-10', message: 'web-10 is not Ready' }), /503/);
  const long = 'any words; '.repeat(30);
  assert.match(say({ pod: 'web-1', message: long }, cut(long, 180)), /503\)$/);
});

test('a summary has the changed keys of a ConfigMap, and no key of a Secret', () => {
  const source = (kind: SourceContent['kind'], data: Record<string, string>): SourceContent => ({
    kind,
    name: 'web',
    digest: JSON.stringify(data),
    files: Object.entries(data).map(([key, value]) => ({ key, bytes: Buffer.from(value) })),
  });
  const from = [source('ConfigMap', { a: '1', b: '1', c: '1' }), source('Secret', { k: '1' })];
  const to = [source('ConfigMap', { a: '1', b: '2', d: '1' }), source('Secret', { k: '2' })];
  assert.equal(summarizeChange(from, to, []), 'ConfigMap web, b, c, 1 more and Secret web');
  assert.equal(summarizeChange(from, from, ['Deployment web']), 'the template of Deployment web');
});
