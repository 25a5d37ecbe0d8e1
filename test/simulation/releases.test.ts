/** `releases: Canary`, and releases, undos and other things at random: what has to hold at every step. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aRestartingFleet } from '../fleet/index.ts';
import { assertReached, playActionsAndGates, type Reached } from './actions-and-gates.ts';
import { seeded } from './random.ts';

const SEEDS = Number(process.env['RELEASES'] ?? 20);
const SEEDS_WITH_ACTIONS = Math.ceil(SEEDS * 0.3);
const only = process.env['SEED'];

const HAPPENINGS = [
  'release',
  'release',
  'bad release',
  'sick release',
  'sick release',
  'template alone',
  'edit',
  'undo',
  'undo',
  'drain',
  'scale',
  'die',
  'leader',
  'wait',
  'wait',
] as const;

const seedsUpTo = (length: number) => (only === undefined ? Array.from({ length }, (_, i) => i + 1) : [Number(only)]);

test(`releases whose first pod proves itself keep every promise, in ${SEEDS} random stories`, async () => {
  for (const seed of seedsUpTo(SEEDS)) await tell(seed, null);
});

test(`releases keep every promise with actions and gate results, in ${SEEDS_WITH_ACTIONS} random stories`, async (t) => {
  const reached: Reached = new Map();
  for (const seed of seedsUpTo(SEEDS_WITH_ACTIONS)) await tell(seed, reached);
  t.diagnostic(JSON.stringify(Object.fromEntries(reached)));
  const accepted = ['pause', 'promote', 'abort', 'retry', 'goTo'].map((action) => `${action} accepted`);
  if (only === undefined) assertReached(reached, [...accepted, 'resumed', 'a gate passed', 'a gate failed, and a person has to decide']);
});

/** `reached` is null for a story without actions and gates. */
async function tell(seed: number, reached: Reached | null): Promise<void> {
  const { below: chance } = seeded(seed);
  const wave = (upTo: number | `${number}%`, bakeMs: number) => ({ upTo, bakeMs, approval: false, spread: null });
  const fleet = await aRestartingFleet(2 + chance(6), 'good 0', 'Deployment', {
    waves: [wave(1, 40_000), wave('100%', 3_000)],
    timeoutMs: 10_000,
  });
  fleet.isProving = true;
  fleet.cluster.surge = 1 + chance(3);
  await fleet.runs(10);
  const story: string[] = [];
  const promise = (holds: boolean, what: string) => {
    const pods = fleet.pods.map((pod) => `${pod.uid} ${pod.templateHash} ${fleet.textOf(pod)}${pod.isHeld ? ' waits' : ''}`);
    const told = fleet.told.slice(-25).map(({ at, what: it }) => `${at} ${it}`);
    assert.ok(holds, [what, `SEED=${seed}${reached === null ? '' : ', with actions'}`, story.join(', '), ...told, ...pods].join('\n'));
  };

  let versions = 1;
  /** Somebody but us takes pods away. */
  let isDisturbed = false;
  /** Config that a person has promoted. It may reach all pods. */
  const promoted = new Set<string | undefined>();
  /** Templates that got no test because older pods were not Ready. Only actions lead there: a promotion, or a retry during a release. */
  const untested = new Set<string | null>();
  fleet.check = () => {
    const { pods, workload, serving, actions, progress } = fleet;
    if (actions?.promote != null) promoted.add(fleet.contents.get(progress?.candidate ?? '')?.text);
    for (const { spec, state, message } of progress?.releases ?? [])
      if (reached !== null && state === 'Passed' && message?.startsWith('some older pods')) untested.add(spec);
    const started = pods.filter((pod) => pod.isHeld !== true && !pod.terminating);
    const max = (what: string) => {
      const its = started.filter(
        (pod) => fleet.textOf(pod).startsWith(what) && !promoted.has(fleet.textOf(pod)) && !untested.has(pod.templateHash),
      );
      return Math.max(0, ...[...Map.groupBy(its, ({ templateHash }) => templateHash).values()].map(({ length }) => length));
    };
    // The first pod may have a broken node, so that another one tries.
    promise(max('bad') <= 2, `${max('bad')} pods of a version have config on which none gets Ready`);
    // After a retry, no pod gets Ready on that config. Then another one tries, too.
    const isRetried = progress?.startedBy?.kind === 'Retry';
    promise(max('sick') <= (isRetried ? 2 : 1), `${max('sick')} pods of a version have config on which none stays Ready`);
    const sick = started.find((pod) => pod.readySince !== undefined && fleet.textOf(pod).startsWith('sick'));
    if (sick !== undefined) fleet.app.poison = fleet.textOf(sick);
    if (!isDisturbed) promise(serving.length >= workload.wanted - 1, `${serving.length} of ${workload.wanted} serve`);
  };

  const actions = reached && playActionsAndGates(fleet, seeded(seed + 2_000_000), promise, reached);

  for (let step = 0; step < 20; step++) {
    const happening = HAPPENINGS[chance(HAPPENINGS.length)] ?? 'wait';
    story.push(happening);
    switch (happening) {
      case 'release':
      case 'bad release':
      case 'sick release':
        fleet.text = `${happening === 'release' ? 'good' : happening.split(' ')[0]} ${++versions}`;
        // The template comes after its config, or with it.
        await fleet.runs(chance(3));
        fleet.release(`v${versions}`);
        break;
      case 'template alone':
        fleet.release(`v${++versions}`);
        break;
      case 'edit':
        fleet.text = `good ${++versions}`;
        break;
      case 'undo': {
        const last = fleet.templates.at(-2);
        if (last !== undefined) fleet.release(last.spec);
        break;
      }
      case 'drain': {
        const pod = fleet.pods[chance(fleet.pods.length)];
        isDisturbed = true;
        if (pod) fleet.change(pod.uid, { terminating: true });
        break;
      }
      case 'scale':
        isDisturbed = true;
        fleet.workload = { ...fleet.workload, wanted: 2 + chance(7) };
        break;
      case 'die':
        fleet.reconcile(true);
        fleet.takeOver();
        break;
      case 'leader':
        fleet.takeOver();
        break;
      case 'wait':
        break;
    }
    const seconds = 1 + chance(40);
    story.push(`${seconds} s`);
    await fleet.runs(seconds);
  }

  story.push('a good release');
  actions?.calmDown('pass');
  fleet.text = 'good at last';
  fleet.release('last');
  const isOut = () => fleet.pods.length === fleet.workload.wanted && fleet.pods.every((pod) => fleet.textOf(pod) === 'good at last');
  promise(await fleet.runs(300, isOut), `a good release ends: ${fleet.message}`);
  promise(!fleet.pods.some(({ isHeld }) => isHeld), 'nobody waits');
}
