/**
 * Benchmarks what the label costs a good `helm upgrade --wait` of three nginx pods, and how soon an
 * edit is refused if its canary exits at every start. It uses the chart of the suite `apps`.
 * OPERATOR=shared measures the operator that is already installed.
 */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { importImage, isShared } from '../../test/support/kubectl.ts';
import { installOperator, USUAL_LEASE } from '../../test/support/operator.ts';
import { secondsSince } from '../../test/third-party/apps/measure.ts';
import { installLabelled, installTwin } from '../../test/third-party/apps/play.ts';
import { selectRows } from '../../test/third-party/apps/rows.ts';
import { MAX_DELAY_SECONDS } from '../../test/third-party/apps/score.ts';
import { type Context, removeSide, type Side } from '../../test/third-party/apps/side.ts';
import { GOOD } from '../../test/third-party/apps/steps.ts';
import { startTraffic } from '../../test/third-party/apps/traffic.ts';
import { startUpstreams } from '../../test/third-party/apps/upstream.ts';
import { type BenchCluster, type Findings, median, type Table } from './findings.ts';

const ROUNDS = Number(process.env.ROUNDS ?? 3);
const MAX_REFUSAL_SECONDS = 30;
/** Helm's default. */
const TIMEOUT_SECONDS = 300;
const NAMESPACES = {
  busy: 'bench-busy',
  busyTwin: 'bench-busy-twin',
  idle: 'bench-idle',
  idleTwin: 'bench-idle-twin',
  crashing: 'bench-crashing',
};

type Upgrade = { readonly liveSeconds: number; readonly helmSeconds: number };
type Pair = readonly [labelled: Upgrade, twin: Upgrade];
type Round = { readonly busy: Pair; readonly idle: Pair; readonly refusalSeconds: number };

export async function upgradeBench(cluster: BenchCluster): Promise<Findings> {
  await installOperator(cluster, isShared() ? [] : USUAL_LEASE);
  await importImage('nginx');
  const upstreams = await startUpstreams(cluster.signal);
  const removeSides = () =>
    Promise.all(Object.values(NAMESPACES).map((it) => removeSide(cluster, it)));
  cluster.after(removeSides);
  const rounds: Round[] = [];
  while (rounds.length < ROUNDS) {
    // A new install is quicker than waiting until the last rollout is no longer watched.
    await removeSides();
    rounds.push(await playRound({ cluster, upstreams, log: () => {} }));
  }
  return { tables: [tabulate(rounds)], broken: [] };
}

async function playRound(context: Context): Promise<Round> {
  const [row] = selectRows('nginx-3');
  assert.ok(row);
  const [busySide, busyTwin, idleSide, idleTwin, crashingSide] = await Promise.all([
    installLabelled(context, row, NAMESPACES.busy),
    installTwin(context, row, NAMESPACES.busyTwin),
    installLabelled(context, row, NAMESPACES.idle),
    installTwin(context, row, NAMESPACES.idleTwin),
    installLabelled(context, row, NAMESPACES.crashing),
  ]);
  const [busy, idle, refusalSeconds] = await Promise.all([
    Promise.all([measureWithTraffic(busySide), measureWithTraffic(busyTwin)]),
    Promise.all([measureUpgrade(idleSide), measureUpgrade(idleTwin)]),
    measureRefusal(context, crashingSide),
  ]);
  return { busy, idle, refusalSeconds };
}

async function measureWithTraffic(side: Side): Promise<Upgrade> {
  const stopTraffic = startTraffic(side.client, side.nextId);
  try {
    return await measureUpgrade(side);
  } finally {
    await stopTraffic();
  }
}

async function measureUpgrade(side: Side): Promise<Upgrade> {
  const oldPods = new Set(side.listPodUids());
  const startedAt = performance.now();
  const [helmSeconds, liveSeconds] = await Promise.all([
    side.upgrade(GOOD).then((exitCode) => (exitCode === 0 ? secondsSince(startedAt) : Infinity)),
    measureUntil(startedAt, async () => {
      // `isLive` sends requests, which an idle app must not get while its canary is baking.
      const hasOldPod = side.listPodUids().some((uid) => oldPods.has(uid));
      return !hasOldPod && (await side.isLive(GOOD));
    }),
  ]);
  return { helmSeconds, liveSeconds };
}

/** Returns the seconds from an edit of the ConfigMap until that edit is in quarantine. */
async function measureRefusal({ cluster }: Context, side: Side): Promise<number> {
  const path = `/api/v1/namespaces/${NAMESPACES.crashing}/configmaps/app`;
  const startedAt = performance.now();
  await cluster.kube.patch(path, { data: { 'typo.conf': 'keepalive_timeot 30;' } }, 'merge');
  return measureUntil(startedAt, side.hasRefused);
}

/** A timeout returns Infinity, so that the other figures are still printed. */
async function measureUntil(
  startedAt: number,
  isDone: () => boolean | Promise<boolean>,
): Promise<number> {
  while (!(await isDone())) {
    if (secondsSince(startedAt) > TIMEOUT_SECONDS) return Infinity;
    await sleep(250);
  }
  return secondsSince(startedAt);
}

function tabulate(rounds: readonly Round[]): Table {
  const render = (seconds: readonly number[]) => `${median(seconds)} (${seconds.join(', ')})`;
  const compare = (load: 'busy' | 'idle', figure: keyof Upgrade) => {
    const pairs = rounds.map((it) => it[load]);
    return [
      render(pairs.map(([labelled]) => labelled[figure])),
      render(pairs.map(([, twin]) => twin[figure])),
      render(pairs.map(([labelled, twin]) => labelled[figure] - twin[figure])),
      '-',
      MAX_DELAY_SECONDS,
    ];
  };
  const refusal = render(rounds.map((it) => it.refusalSeconds));
  return {
    title: 'A change to three nginx pods, with and without the label',
    description:
      'All installs are changed at once. Seconds from the change: the median, and each round in brackets. Infinity is a failure or a timeout.',
    columns: ['', 'labelled', 'twin', 'later by', 'after', 'target'],
    judged: ['later by', 'after'],
    rows: [
      ['with traffic: live on all pods', ...compare('busy', 'liveSeconds')],
      ['with traffic: Helm green', ...compare('busy', 'helmSeconds')],
      ['without traffic: live on all pods', ...compare('idle', 'liveSeconds')],
      ['without traffic: Helm green', ...compare('idle', 'helmSeconds')],
      ['the canary exits: edit refused', '-', '-', '-', refusal, MAX_REFUSAL_SECONDS],
    ],
  };
}
