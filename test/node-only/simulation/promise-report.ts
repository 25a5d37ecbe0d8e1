/**
 * Asserts invariants ("promises") in the simulations that use test/node-only/fake-cluster. A failure
 * includes the end of the log, and the state of the workload and of each pod.
 */

import type { Pod } from '../../../lib/workloads/pods.ts';
import type { FakeCluster } from '../fake-cluster/index.ts';
import { BrokenPromise } from './seeds.ts';

/** A replay prints the whole story. */
const LAST_LINES = process.env['SEED'] === undefined ? 25 : Number.POSITIVE_INFINITY;

/** `rule` is the same text in each story, so that a known failure can name it. */
export type AssertPromise = (holds: boolean, rule: string, detail?: string) => void;

export function promisesOf(fake: FakeCluster): AssertPromise {
  return (holds, rule, detail = '') => {
    if (holds) return;
    const { owner, wanted, surge, unavailable } = fake.workload;
    throw new BrokenPromise(rule, [
      detail,
      ...fake.logEntries.slice(-LAST_LINES).map(({ at, what }) => `${at} ${what}`),
      `${fake.now} ${owner.key}: ${wanted} replicas, maxSurge ${surge}, maxUnavailable ${unavailable}`,
      `source: ${fake.text}; Secret: ${fake.secret}; template: ${fake.templates.at(-1)?.name}`,
      ...fake.pods.map((pod) => describePod(fake, pod)),
    ]);
  };
}

function describePod(fake: FakeCluster, pod: Pod): string {
  const facts = [
    `  ${pod.name}: ${pod.templateHash} + ${fake.textOf(pod)}`,
    fake.startedWith.get(pod.uid),
    fake.revisionOf(pod),
    pod.readySince === undefined && 'not Ready',
    fake.down.has(pod.uid) && 'down',
    fake.reloads.has(pod.uid) && 'reloading',
    pod.isDetached && 'detached',
    pod.terminating && 'terminating',
  ];
  return facts.filter(Boolean).join(', ');
}
