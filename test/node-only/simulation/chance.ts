/**
 * Generates the random lines of a story, which is one run of the sidecar simulation. A line is
 * either a step that is due anyway (see due.ts), or a disturbance from outside, such as an edit or
 * a crash. happenings.ts defines the verbs, and executes the lines.
 */

import { TABLES } from './api.ts';
import { TEMPERS } from './content.ts';
import { due, nextDue, operatorsOf } from './due.ts';
import { FINDINGS } from './gates.ts';
import { formatLag } from './kubelet.ts';
import { type Lag, RELOAD_TIMEOUT_MS, SHORTENED_BAKE } from './lag.ts';
import type { Random } from './random.ts';
import type { Context } from './world.ts';

const MAX_PODS = 9;

/**
 * The profile of one seed. It uses only some kinds of disturbance, so each of them occurs often.
 */
export type StoryOptions = {
  readonly random: Random;
  /** The probability that the next line is a disturbance. */
  readonly disturbanceRate: number;
  /** The disturbances to choose from. */
  readonly disturbances: readonly LineGenerator[];
  /** The policy settings that this story varies. */
  readonly settings: readonly SettingGenerator[];
  readonly lag: Lag | null;
};
type LineGenerator = (context: Context, random: Random) => string;
type SettingGenerator = (random: Random) => string;

/** Quiet stories get far into a rollout, and turbulent ones reach corner cases. */
const DISTURBANCE_RATES = [0.01, 0.03, 0.1, 0.2];

export function pickStoryOptions(
  random: Random,
  refusesWrites: boolean,
  lag: Lag | null,
): StoryOptions {
  const disturbanceRate = random.pick(DISTURBANCE_RATES);
  const disturbances = [...ALWAYS, ...SOMETIMES.filter(() => random.chance(0.35)).flat()];
  if (refusesWrites) disturbances.push(deny, deny, deny);
  const settings = [...BASIC_SETTINGS, ...OPTIONAL_SETTINGS.filter(() => random.chance(0.3))];
  if (lag === null) return { random, disturbanceRate, disturbances, settings, lag };
  disturbances.push(deafEdit, deafEdit);
  return { random, disturbanceRate, disturbances, settings: withLag(settings, lag), lag };
}

/** The timeout has to allow for the reload. */
function withLag(settings: readonly SettingGenerator[], lag: Lag): readonly SettingGenerator[] {
  const { minBakeMs, bakeMs } = SHORTENED_BAKE;
  return [
    ...settings.filter((setting) => setting !== TIMEOUT),
    () => `timeout=${RELOAD_TIMEOUT_MS / 1000}s`,
    ...(lag.hasVerify ? [] : [() => 'handle=signal verify=no']),
    ...(lag.hasMinBake ? [() => `minBake=${minBakeMs / 1000}s,${bakeMs / 1000}s`] : []),
  ];
}

/** The first lines of a story: a policy and 2 to 7 pods, settled on their first revision. */
export function beginning({ random, settings, lag }: StoryOptions): readonly string[] {
  const pods = Array.from({ length: 2 + random.below(6) }, (_, i) => `join pod-${i + 1}`);
  return [
    ...(lag === null ? [] : [formatLag(lag)]),
    'create',
    `policy ${settings.map((setting) => setting(random)).join(' ')}`,
    ...pods,
    'edit good-0',
    'elect',
    'rest',
    // Few random edits come to their end undisturbed, if each wave takes a minute.
    ...(lag === null ? [] : ['edit good-12', 'rest', 'edit deaf-12']),
  ];
}

/** Picks the next line: usually a step that is due, and sometimes a disturbance. */
export function nextLine(context: Context, options: StoryOptions): string {
  const { random, disturbanceRate } = options;
  if (random.chance(0.003)) return 'rest';
  if (random.chance(disturbanceRate)) return pickDisturbance(context, options);
  const lines = due(context);
  // Everything is waiting for a timer. Skip to the first one, unless a disturbance comes first.
  if (lines.length === 0) {
    const next = nextDue(context);
    return next === null || random.chance(0.2)
      ? pickDisturbance(context, options)
      : `tick ${next - context.time.now()}`;
  }
  return random.chance(0.05)
    ? `tick ${random.pick([1, 50, 400, 400, 1_000, 6_000])}`
    : random.pick(lines);
}

function pickDisturbance(
  context: Context,
  { random, disturbances: lines, settings }: StoryOptions,
): string {
  if (random.chance(0.1)) return `policy ${random.pick(settings)(random)}`;
  return random.pick(lines)(context, random);
}

const edit: LineGenerator = (_, random) =>
  `edit ${random.pick(['good', 'good', ...TEMPERS])}-${random.below(12)}`;
const deafEdit: LineGenerator = (_, random) => `edit deaf-${random.below(12)}`;
const deny: LineGenerator = (_, random) =>
  `deny ${random.pick(['record', 'configmaps', 'reloads', 'remove', 'nothing', 'nothing'])}`;
const pickPod = (context: Context, random: Random) =>
  context.pods.size > 0 ? random.pick([...context.pods.keys()]) : 'pod-1';
const pickOperator = (context: Context, random: Random) =>
  random.pick([...operatorsOf(context), ['leader'] as const])[0];
/** Usually picks the Reload of the current rollout. */
const pickReload = (context: Context, random: Random) =>
  random.chance(0.8) || context.api.tables.reloads.size === 0
    ? 'present'
    : random.pick([...context.api.tables.reloads.keys()]);

/** The disturbances of every story. An entry is repeated to make it more likely. */
const ALWAYS: readonly LineGenerator[] = [
  edit,
  edit,
  edit,
  (context, random) =>
    `answer ${pickOperator(context, random)} ${random.pick(['outage', 'lost', 'ok'])}`,
  (context, random) => `pass ${pickOperator(context, random)}`,
  () => 'policy paused=no',
  () => 'source readable',
];

/** Groups of related disturbances. A story uses a whole group, or none of it. */
const SOMETIMES: readonly (readonly LineGenerator[])[] = [
  [
    () => 'touch source',
    () => 'touch policy',
    (context, random) => random.pick(['delete', 'source unreadable', edit(context, random)]),
  ],
  [() => 'policy paused=yes', () => 'policy paused=no'],
  // Pods.
  [
    (_, random) =>
      `join pod-${1 + random.below(MAX_PODS)}${random.chance(0.1) ? ' unmanaged' : ''}`,
    (context, random) => `${random.pick(['leave', 'terminate'])} ${pickPod(context, random)}`,
  ],
  [(context, random) => `${random.pick(['unready', 'exit'])} ${pickPod(context, random)}`],
  [() => 'unready all'],
  [(_, random) => (random.chance(0.3) ? 'roll' : 'tick 6000')],
  // Sidecars and streams.
  [
    (context, random) => `kill ${pickPod(context, random)} now`,
    (context, random) => `kill ${pickPod(context, random)} after-work`,
    (context, random) => `kill ${pickPod(context, random)} after-record`,
  ],
  [
    (context, random) => `break ${pickPod(context, random)}`,
    (context, random) => `hear ${pickPod(context, random)} last`,
  ],
  [(context, random) => `${random.pick(['stop', 'continue'])} ${pickPod(context, random)}`],
  [(context, random) => `replay ${pickPod(context, random)} ${1 + random.below(4)}`],
  // Operators and their watches.
  [
    (_, random) => random.pick(['crash leader', 'elect']),
    (_, random) => random.pick(['elect', 'elect stale', 'crash old', 'notice']),
    (context, random) => `dial ${pickPod(context, random)} old`,
  ],
  [() => 'elect anew'],
  [
    (context, random) =>
      `show ${pickOperator(context, random)} ${random.pick(TABLES)} ${random.pick(['again', 'anew', 'all'])}`,
  ],
  [(_, random) => `clock ${random.pick([500, 5_000, 60_000, -500, -5_000, -60_000])}`],
  [
    (context, random) =>
      random.chance(0.3) ? 'tick 3600000' : `collect ${pickOperator(context, random)}`,
  ],
  // User actions, and gate results.
  [
    (context, random) =>
      `say ${pickReload(context, random)} ${random.pick(['abort', 'pause', '-pause', '-pause', 'pause=lunch', '-approve'])}`,
    (context, random) =>
      `say ${pickReload(context, random)} ${random.pick(['promote', 'promote=1', 'promote=2', 'promote=3', '-promote', 'promote=16'])}`,
    (context, random) =>
      `say ${pickReload(context, random)} ${random.pick(['pause promote', 'abort promote', 'pause approve=2', 'promote approve=2', '-pause promote=2'])}`,
  ],
  [
    (context, random) => `say ${pickReload(context, random)} approve=${1 + random.below(4)}`,
    (context, random) => `say ${pickReload(context, random)} approve=${1 + random.below(4)}`,
  ],
  [
    (context, random) =>
      `say ${pickReload(context, random)} retry=${random.pick(['mended', 'again', 'please'])}`,
  ],
  [
    (_, random) =>
      `request web-undo-${random.below(40)} ${random.pick(['good', 'good', 'bad', 'poison'])}-${random.below(12)}`,
  ],
  [
    (context, random) => `unwish ${pickReload(context, random)}`,
    ({ api }, random) => `unwish ${random.pick(['present', ...api.tables.requests.keys()])}`,
  ],
  [
    (_, random) =>
      `${random.pick(['freeze', 'thaw', 'thaw'])} ${random.pick(['shop', 'fleet-reload-system'])}`,
  ],
  [(_, random) => random.pick(['forget', 'create', 'create'])],
  [() => 'wipe'],
  [(_, random) => `rival ${random.pick(['there', 'gone', 'gone'])}`],
  [
    (context, random) =>
      `measure ${pickOperator(context, random)} ${random.pick(['errors', 'health', 'job'])} ${random.pick(FINDINGS)}`,
    (context, random) =>
      `measure ${pickOperator(context, random)} ${random.pick(['errors', 'health', 'job'])} ${random.pick(FINDINGS)}`,
    (_, random) => `policy ${GATES(random)}`,
  ],
];

const TIMEOUT: SettingGenerator = (random) => `timeout=${random.pick(['1s', '3s'])}`;

const BASIC_SETTINGS: readonly SettingGenerator[] = [
  (random) =>
    `waves=${random.pick(['1,50%,100%', '1,2,100%', '1,100%', '2,100%', '30%,60%,100%', '100%'])}`,
  (random) => `bake=${random.pick(['0s', '2s', '8s'])}`,
  TIMEOUT,
  (random) => `retries=${random.pick(['0', '0', '1', '2'])}`,
  (random) => `handle=${random.pick(['signal', 'signal', 'fileWatch'])}`,
  (random) => `verify=${random.pick(['yes', 'yes', 'no'])}`,
  (random) => `maxUnavailable=${random.pick(['1', '2', '50%', '100%'])}`,
  (random) => `maxFailures=${random.pick(['0', '0', '1', '50%'])}`,
];

const GATES: SettingGenerator = (random) =>
  `gates=${random.pick(['none', 'metrics', 'metrics', 'http', 'job', 'metrics,http,job'])}${random.pick(['', '', ',twice', ',dry', ',control', ',nodata-Fail', ',nodata-Pass'])}`;

const OPTIONAL_SETTINGS: readonly SettingGenerator[] = [
  (random) => `approval=${random.pick(['0', '1', '2', '1,2', '3'])}`,
  (random) => `spread=${random.pick(['yes', 'no'])}`,
  (random) => `quiet=${random.pick(['0s', '2s', '5s'])}`,
  (random) => `minInterval=${random.pick(['0s', '10s', '60s'])}`,
  (random) => `deadline=${random.pick(['10s', '60s', '1h'])}`,
  (random) => `onFailure=${random.pick(['Pause', 'Rollback'])}`,
  (random) => `onNewRevision=${random.pick(['Finish', 'Supersede'])}`,
  (random) => `restarts=${random.pick(['0', '1', '2'])}`,
  (random) => `history=${random.pick(['0', '1', '10'])}`,
  (random) => `windows=${random.pick(['no', '2', '10'])}`,
  GATES,
];
