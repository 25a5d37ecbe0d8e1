import { h, mark } from './dom.mjs';
import { count, duration, short } from './words.mjs';

/** @import { PastLog } from '../../cluster/failure.ts' */
/** @import { Diff } from '../dashboard.ts' */
/** @import { GateLine } from '../gate-lines.ts' */
/** @import { GateView } from '../gate-views.ts' */
/** @import { PolicyView, RolloutView } from '../view.ts' */
/** @import { WaveView } from '../wave-views.ts' */
/** @import { Child } from './dom.mjs' */

/**
 * Renders the waves of the current or last rollout, then the policy's remaining waves. `now` is the
 * time by the server's clock.
 * @param {PolicyView} policy
 * @param {number} now
 */
export function waves(policy, now) {
  const { waves: all, rollout, pods } = policy;
  const onCandidate =
    typeof pods === 'string' ? null : pods.filter(({ role }) => role === 'candidate').length;
  const items = all.map((wave, i) => waveItem(wave, { number: i + 1, policy, onCandidate, now }));
  return [
    h(
      'h2',
      {},
      'Waves',
      h('span.count', {}, rollout === 0 ? 'no rollout yet' : `rollout ${rollout}`),
    ),
    policy.begun && h('p.muted', {}, `Why it began: ${policy.begun}.`),
    h('ol.waves', {}, items),
  ];
}

const MARKS = { passed: '✓', open: '●', promoted: '»', failed: '✗', ended: '✗', next: '○' };

/**
 * @param {WaveView} wave
 * @param {{ number: number, policy: PolicyView, onCandidate: number | null, now: number }} context
 */
function waveItem(wave, { number, policy, onCandidate, now }) {
  const { state, approvedBy } = wave;
  const isSkipped = state === 'next' && policy.candidate === null && policy.rollout > 0;
  const isAwaited = policy.awaitsApproval === number;
  return h(
    `li.${state}${isAwaited ? '.awaited' : ''}`,
    {},
    mark(MARKS[state]),
    h('div', {}, h('b', {}, `Wave ${number}`), h('span.reach', {}, describeReach(wave))),
    h(
      'div.state',
      {},
      isSkipped ? 'not opened' : describeState(wave, now),
      approvedBy && ` · approved by ${approvedBy}`,
      wave.gates && ` · ${wave.gates}`,
    ),
    state === 'open' && bars(wave, describeBaked(policy), onCandidate, now),
    isAwaited &&
      h('code.command', {}, `kubectl reload approve ${policy.name} -n ${policy.namespace}`),
  );
}

/**
 * Returns a text such as `up to 1 pod` or `up to 50% (7 pods)`.
 * @param {WaveView} wave
 */
function describeReach({ upTo, pods }) {
  if (!upTo.endsWith('%')) return `up to ${count(Number(upTo), 'pod')}`;
  return `up to ${upTo}${pods ? ` (${count(pods, 'pod')})` : ''}`;
}

/**
 * @param {WaveView} wave
 * @param {number} now
 */
function describeState({ state, openTime, passTime, needsApproval, bake }, now) {
  switch (state) {
    case 'passed':
      return `done after ${duration(Date.parse(passTime ?? '') - Date.parse(openTime ?? ''))}`;
    case 'open':
      return `open for ${duration(now - Date.parse(openTime ?? ''))}`;
    case 'promoted':
      return 'promoted: the rollout did not wait for it';
    case 'failed':
      return 'failed: its pods keep the change';
    case 'ended':
      return 'ended before it passed';
    case 'next':
      return `${needsApproval ? 'needs approval · ' : ''}bakes for ${duration(bake.ms)}`;
  }
}

/**
 * What follows when the time of the bake is over.
 * @param {PolicyView} policy
 */
function describeBaked({ awaitsApproval, phase }) {
  if (awaitsApproval !== null) return `baked: wave ${awaitsApproval} needs an approval`;
  return phase === 'Progressing' ? 'baked: checking the gates' : 'baked: the rollout is held';
}

/**
 * The bar shows the pods that apply the candidate, and then the bake.
 * @param {WaveView} wave
 * @param {string} bakedLabel
 * @param {number | null} onCandidate
 * @param {number} now
 */
function bars(wave, bakedLabel, onCandidate, now) {
  const { bake } = wave;
  const pods = wave.pods ?? 0;
  const reached = onCandidate === null ? null : Math.min(onCandidate, pods);
  const bakedMs =
    bake.startTime === null ? 0 : Math.min(bake.ms, Math.max(0, now - Date.parse(bake.startTime)));
  const bakeLabel =
    bakedMs < bake.ms ? `baking: ${duration(bakedMs)} of ${duration(bake.ms)}` : bakedLabel;
  return [
    // The pods are not counted yet.
    reached !== null &&
      pods > 0 &&
      bar('pods', `${reached} of ${count(pods, 'pod')} on the candidate`, reached / pods),
    bake.startTime === null
      ? h('div.bar-label', {}, `The bake of ${duration(bake.ms)} begins when all of them run it.`)
      : bar('bake', bakeLabel, bake.ms === 0 ? 1 : bakedMs / bake.ms),
  ];
}

/**
 * @param {string} kind
 * @param {string} label
 * @param {number} share
 */
function bar(kind, label, share) {
  const aria = {
    role: 'progressbar',
    'aria-label': label,
    'aria-valuenow': Math.round(share * 100),
  };
  return h(
    'div',
    {},
    h('div.bar-label', {}, label),
    h(`div.bar.${kind}`, aria, h('i', { 'data-share': share })),
  );
}

/** @type {Record<string, [symbol: string, tone: string]>} */
const VERDICTS = {
  Pass: ['✓', 'good'],
  NotJudged: ['–', 'muted'],
  Fail: ['✗', 'bad'],
  Wait: ['●', 'busy'],
  Unknown: ['?', 'warn'],
  Pause: ['!', 'warn'],
};

/** @param {PolicyView} policy */
export function gates({ gates: all }) {
  return [h('h2', {}, 'Gates'), h('ul.gates', {}, all.map(gateItem))];
}

/** @param {GateView} gate */
function gateItem({ name, verdict, message, line, rates }) {
  const [symbol, tone] = VERDICTS[verdict ?? ''] ?? ['○', 'muted'];
  return h(
    'li',
    {},
    mark(symbol, tone),
    h('b', {}, name),
    h(
      'span.state',
      {},
      verdict && !['Pass', 'NotJudged'].includes(verdict) && `${verdict}: `,
      message,
    ),
    line && line.points.length > 1 && chart(name, line),
    rates && rates.canary.length > 1 && ratesChart(name, rates),
  );
}

/** @param {PolicyView} policy */
export function arrivals({ arrivals: all }) {
  const items = all.map(({ kind, name, key, how, isMissed }) =>
    h(
      'li',
      {},
      isMissed ? mark('!', 'warn') : mark('·', 'muted'),
      h('div', {}, h('b', {}, key), h('span.muted', {}, ` of ${kind} ${name}`)),
      h('span.state', {}, how),
    ),
  );
  return [h('h2', {}, 'Last edit of each key'), h('ul.arrivals', {}, items)];
}

const [WIDTH, HEIGHT] = [300, 96];

/**
 * Draws the values since a minute before the rollout, and the bounds as dashed lines.
 * @param {string} name
 * @param {GateLine} line
 */
function chart(name, { min, max, points }) {
  const bounds = [min, max].filter((bound) => bound !== null);
  // With only an upper bound, the axis starts at 0.
  const values = [...points.map(([, value]) => value), ...bounds, ...(min === null ? [0] : [])];
  const [low, high] = [Math.min(...values), Math.max(...values)];
  const [from] = points[0] ?? [0];
  const [to, lastValue] = points.at(-1) ?? [0, 0];
  /** @param {number} value */
  const y = (value) =>
    (high === low ? HEIGHT / 2 : 3 + ((high - value) / (high - low)) * (HEIGHT - 6)).toFixed(1);
  /** @param {readonly [number, number]} point */
  const at = ([time, value]) => `${(((time - from) / (to - from)) * WIDTH).toFixed(1)},${y(value)}`;
  const asked = [min === null ? [] : `at least ${min}`, max === null ? [] : `at most ${max}`]
    .flat()
    .join(' and ');
  const last = `last value ${Number(lastValue.toPrecision(3))}`;
  const limits = bounds.map((bound) => h('line', { x1: 0, x2: WIDTH, y1: y(bound), y2: y(bound) }));
  const shapes = [limits, h('polyline', { points: points.map(at).join(' ') })];
  return h(
    'div.chart',
    {},
    h('div.bound', {}, asked),
    plot(name, shapes, `over ${duration(to - from)}`, last),
  );
}

/**
 * Draws the shapes, with a caption at each end of the axis.
 * @param {string} name
 * @param {Child} shapes
 * @param {string} left
 * @param {string} right
 */
function plot(name, shapes, left, right) {
  const frame = {
    viewBox: `0 0 ${WIDTH} ${HEIGHT}`,
    preserveAspectRatio: 'none',
    role: 'img',
    'aria-label': `${name} over time`,
  };
  return [h('svg', frame, shapes), h('div.axis', {}, h('span', {}, left), h('b', {}, right))];
}

/**
 * The error rates of the last intervals, on one scale from 0.
 * @param {string} name
 * @param {NonNullable<GateView['rates']>} rates
 */
function ratesChart(name, { unit, canary, stable }) {
  const suffix = unit === 'Percent' ? '%' : 'per pod per minute';
  const high = Math.max(...canary, ...stable) || 1;
  /** @param {number[]} rates */
  const points = (rates) =>
    rates
      .map(
        (rate, i) =>
          `${(i / (rates.length - 1)) * WIDTH},${HEIGHT - 3 - (rate / high) * (HEIGHT - 6)}`,
      )
      .join(' ');
  const shapes = [
    h('polyline.control', { points: points(stable) }),
    h('polyline', { points: points(canary) }),
  ];
  return h(
    'div.chart',
    {},
    plot(name, shapes, `stable ${stable.at(-1)} ${suffix}`, `canary ${canary.at(-1)} ${suffix}`),
  );
}

/** @type {Record<string, [symbol: string, tone: string]>} */
const OUTCOMES = {
  Succeeded: ['✓', 'good'],
  Undone: ['↶', 'warn'],
  RolledBack: ['↶', 'bad'],
  RollbackFailed: ['✗', 'bad'],
  Aborted: ['✗', 'warn'],
  Superseded: ['»', 'muted'],
};

/**
 * `compared` is the rollout whose changes are shown. `log` is the log that the user has asked for.
 * @typedef {object} HistoryContext
 * @property {number | null} compared
 * @property {{ rollout: number, answer: PastLog | null } | null} log
 * @property {number} now
 */

/**
 * @param {PolicyView} policy
 * @param {HistoryContext} context
 */
export function history(policy, context) {
  const items = policy.history.map((it) => historyItem(it, policy, context));
  return [
    h('h2', {}, 'History'),
    items.length === 0
      ? h('p.muted', {}, 'There has been no rollout yet.')
      : h('ol.history', {}, items),
  ];
}

/**
 * @param {RolloutView} rollout
 * @param {PolicyView} policy
 * @returns {[label: string, symbol: string, tone: string]}
 */
function describeOutcome({ outcome, revision }, { failed, waves: all }) {
  if (outcome !== null) return [outcome, ...(OUTCOMES[outcome] ?? ['●', 'busy'])];
  if (revision === failed) return ['rolling back', '↶', 'bad'];
  const hasFailed = all.some(({ state }) => state === 'failed');
  return hasFailed ? ['failed, and not rolled back', '✗', 'bad'] : ['under way', '●', 'busy'];
}

/**
 * @param {RolloutView} item
 * @param {PolicyView} policy
 * @param {HistoryContext} context
 */
function historyItem(item, policy, { compared, log, now }) {
  const { rollout, revision, from, startTime, completionTime, why, explanation, hasLog } = item;
  const [label, symbol, tone] = describeOutcome(item, policy);
  const [start, end] = [
    Date.parse(startTime ?? ''),
    completionTime ? Date.parse(completionTime) : now,
  ];
  const compare = {
    type: 'button',
    'data-compare': rollout,
    'aria-pressed': String(rollout === compared),
  };
  const head = [
    h('b', {}, `Rollout ${rollout}`),
    from &&
      h(
        'button.link',
        compare,
        from === revision ? 'changes' : `${short(from)} → ${short(revision)}`,
      ),
    h(`span.${tone}`, {}, label),
    startTime &&
      h(
        'time',
        { datetime: startTime, title: new Date(start).toLocaleString() },
        `${duration(now - start)} ago`,
      ),
  ];
  return h(
    'li',
    { 'data-key': `rollout ${rollout}` },
    mark(symbol, tone),
    h('div.head', {}, head),
    h(
      'div.state',
      {},
      why,
      startTime && ` · took ${duration(end - start)}${completionTime ? '' : ' so far'}`,
    ),
    explanation.why && h('div.reason', {}, `${explanation.what} Why: ${explanation.why}`),
    hasLog && pastLog(rollout, log),
  );
}

/**
 * A log may contain credentials, so it is fetched only on request.
 * @param {number} rollout
 * @param {HistoryContext['log']} log
 */
function pastLog(rollout, log) {
  if (log?.rollout !== rollout)
    return h('button.link', { type: 'button', 'data-log': rollout }, "Show the app's log");
  const { answer } = log;
  if (answer !== null && 'lines' in answer) return h('pre', {}, answer.lines.join('\n'));
  return h('p.muted', {}, answer?.message ?? 'Reading the log…');
}

/**
 * `answer` is null during the fetch.
 * @param {Child} heading
 * @param {Pick<RolloutView, 'from' | 'revision'>} range
 * @param {Diff | { message: string } | null} answer
 */
export function diff(heading, { from, revision }, answer) {
  /** @param {string} full */
  const name = (full) => h('code', { title: full }, short(full));
  return [
    h('h2', {}, heading),
    h('p.muted', {}, from !== revision && [name(from ?? ''), ' → ', name(revision)]),
    diffBody(answer),
  ];
}

/** @param {Diff | { message: string } | null} answer */
function diffBody(answer) {
  if (answer === null) return h('p.muted', {}, 'Comparing…');
  if ('message' in answer) return h('p.muted', {}, answer.message);
  if (answer.lines.length === 0) return h('p.muted', {}, 'Nothing differs.');
  const lines = answer.lines.map(({ kind, text, parts = [{ text }] }) =>
    h(
      `div.${kind}`,
      {},
      parts.map((it) => (it.isChanged ? h('mark', {}, it.text) : it.text)),
    ),
  );
  return h('div.diff', { tabindex: '0', role: 'region', 'aria-label': 'Changed lines' }, lines);
}
