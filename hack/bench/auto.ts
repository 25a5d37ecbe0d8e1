/**
 * Benchmarks `Auto` beside the label's `Restart`, with the default class and default probes. Each
 * app has ten pods that need 20 s to start. OPERATOR=shared measures the installed operator.
 */

import assert from 'node:assert/strict';
import {
  DEFAULT_PROBE,
  FIRST,
  openAutoShop,
  sayValues,
  type Values,
} from '../../test/support/auto-shop.ts';
import { isShared } from '../../test/support/kubectl.ts';
import { installOperator, USUAL_LEASE } from '../../test/support/operator.ts';
import { askPod } from '../../test/support/shop.ts';
import type { Stage } from '../../test/support/story.ts';
import { until } from '../../test/support/until.ts';
import { secondsSince } from '../../test/third-party/apps/measure.ts';
import type { BenchCluster, Findings } from './findings.ts';

const REPLICAS = 10;
const EDIT_MS = 900_000;

/** The app polls `settings`, and reads `port` only as it starts. */
const CONTENDERS = [
  { name: 'Restart', isAuto: false, edits: [{ port: 'p2' }, { port: 'p3' }] },
  { name: 'watches', isAuto: true, edits: [{ settings: 's2' }, { settings: 's3' }] },
  { name: 'reads once', isAuto: true, edits: [{ port: 'p2' }, { port: 'p3' }] },
] as const;

type Shop = Awaited<ReturnType<typeof openAutoShop>>;

export async function autoBench(cluster: BenchCluster): Promise<Findings> {
  await installOperator(cluster, isShared() ? [] : USUAL_LEASE);
  const shops: Shop[] = [];
  for (const [i, { isAuto }] of CONTENDERS.entries()) {
    const namespace = `bench-auto-${i}`;
    cluster.after(() => cluster.kube.remove(`/api/v1/namespaces/${namespace}`));
    const stage = { namespace, cluster, t: { after: cluster.after } } as unknown as Stage;
    const app = { replicas: REPLICAS, probe: DEFAULT_PROBE, startSeconds: 20 };
    shops.push(await openAutoShop(stage, { ...app, classSpec: {}, isAuto }));
  }
  const play = (edit: 0 | 1) =>
    Promise.all(shops.map((shop, i) => measureEdit(shop, CONTENDERS[i]?.edits[edit] ?? {})));
  const [first, second] = [await play(0), await play(1)];
  const table = {
    title: 'Auto beside Restart, for ten pods that need 20 s to start',
    description: 'The time from the edit until all pods serve it.',
    columns: ['', ...CONTENDERS.map(({ name }) => name)],
    rows: [
      ['the first edit of a key, s', ...first.map(({ seconds }) => seconds)],
      ['its second edit, s', ...second.map(({ seconds }) => seconds)],
      ['pods replaced for the second edit', ...second.map(({ replaced }) => replaced)],
    ],
  };
  return { tables: [table], broken: [] };
}

async function measureEdit(shop: Shop, change: Partial<Values>) {
  const startedAt = performance.now();
  const wanted = sayValues({ ...FIRST, ...change });
  const doAllServe = async () => {
    const answers = await Promise.all(shop.pods().map(askPod));
    return answers.length === REPLICAS && answers.every((it) => it === wanted);
  };
  const [{ exitCode, replaced }, seconds] = await Promise.all([
    shop.edit(change),
    until(`all pods serve ${wanted}`, doAllServe, EDIT_MS).then(() => secondsSince(startedAt)),
  ]);
  assert.equal(exitCode, 0);
  return { seconds, replaced };
}
