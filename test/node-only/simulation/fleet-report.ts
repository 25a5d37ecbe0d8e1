/**
 * Asserts invariants ("promises") in the simulations that use test/node-only/fleet. A failure
 * includes the end of the log, and the state of the workload and of each pod.
 */

import type { Pod } from '../../../lib/workloads/pods.ts';
import type { Fleet } from '../fleet/index.ts';
import { BrokenPromise } from './seeds.ts';

/** A replay prints the whole story. */
const LAST_LINES = process.env['SEED'] === undefined ? 25 : Number.POSITIVE_INFINITY;

/** `rule` is the same text in each story, so that a known failure can name it. */
export type AssertPromise = (holds: boolean, rule: string, detail?: string) => void;

export function promisesOf(fleet: Fleet): AssertPromise {
  return (holds, rule, detail = '') => {
    if (holds) return;
    const { owner, wanted, surge, unavailable } = fleet.workload;
    throw new BrokenPromise(rule, [
      detail,
      ...fleet.logEntries.slice(-LAST_LINES).map(({ at, what }) => `${at} ${what}`),
      `${fleet.now} ${owner.key}: ${wanted} replicas, maxSurge ${surge}, maxUnavailable ${unavailable}`,
      `source: ${fleet.text}; Secret: ${fleet.secret}; template: ${fleet.templates.at(-1)?.name}`,
      ...fleet.pods.map((pod) => describePod(fleet, pod)),
    ]);
  };
}

function describePod(fleet: Fleet, pod: Pod): string {
  const facts = [
    `  ${pod.name}: ${pod.templateHash} + ${fleet.textOf(pod)}`,
    fleet.startedWith.get(pod.uid),
    fleet.revisionOf(pod),
    pod.readySince === undefined && 'not Ready',
    fleet.down.has(pod.uid) && 'down',
    fleet.reloads.has(pod.uid) && 'reloading',
    pod.isDetached && 'detached',
    pod.terminating && 'terminating',
  ];
  return facts.filter(Boolean).join(', ');
}
