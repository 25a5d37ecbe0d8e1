/**
 * Counts how often the checks of `make suite NAME=twin` were armed, which means that no excuse
 * switched them off. The rules are counted by samples, and the main promise by commits, too.
 */

import { createArmedChecks } from '../../../support/armed-checks.ts';
import { isBad, isGood } from '../story/commits.ts';
import { mustRunGit } from './end.ts';
import type { Sample } from './facts.ts';
import { RULES } from './rules.ts';
import { readyPods } from './view.ts';

const AT_COMMIT = 'one pod, at a bad commit to a healthy workload with several pods';
const THROUGHOUT = 'one pod, from such a commit until the next config';
const END = 'wedge, without an excuse for ending like the twin';
/** If a rule applies to fewer workloads, one long story decides how often it is armed. */
const MIN_WORKLOADS = 20;

export type ArmedTally = ReturnType<typeof createTally>;

export function createTally() {
  const checks = createArmedChecks<string>({
    [AT_COMMIT]: 80,
    [THROUGHOUT]: 50,
    [END]: 50,
    ...Object.fromEntries(RULES.map((it) => [nameRule(it), it.floor])),
  });
  /** For each bad commit: what became of the check, or why the commit is not counted. */
  const badCommits: string[] = [];
  /** The number of workloads to which each rule has applied. */
  const workloads = new Map(RULES.map((rule) => [rule, 0]));

  function countBadCommit(first: Sample, later: readonly Sample[]): void {
    const exclusion = whyNotCounted(first);
    const end = later.findIndex(({ git }) => git.value !== first.git.value);
    const samples = [first, ...(end < 0 ? later : later.slice(0, end))];
    badCommits.push(exclusion ?? describeCheck(samples));
    if (exclusion !== null) return;
    const staysArmed = samples.every(({ limit }) => limit === null);
    checks.count(AT_COMMIT, first.limit === null);
    checks.count(THROUGHOUT, staysArmed);
  }

  /** `samples` are those of one workload, from the start of its story to the end. */
  function add(samples: readonly Sample[]): void {
    for (const [index, sample] of samples.entries()) {
      const { value } = sample.git;
      const isNew = index > 0 && value !== samples[index - 1]?.git.value;
      if (isNew && isBad(value)) countBadCommit(sample, samples.slice(index + 1));
      for (const rule of RULES.filter(({ applies }) => applies?.(sample) ?? true))
        checks.count(nameRule(rule), !rule.isExcused?.(sample));
    }
    const last = samples.at(-1);
    if (last) checks.count(END, mustRunGit(last));
    for (const [rule, count] of workloads)
      if (samples.some((it) => rule.applies?.(it) ?? true)) workloads.set(rule, count + 1);
  }

  /** Like `belowFloor`, without the rules that applied to few workloads. */
  function commonBelowFloor(): string[] {
    const rare = RULES.filter((rule) => (workloads.get(rule) ?? 0) < MIN_WORKLOADS).map(nameRule);
    return checks.belowFloor().filter((line) => !rare.some((name) => line.startsWith(name)));
  }

  function describeBadCommits(): string {
    const groups = [...Map.groupBy(badCommits.toSorted(), (it) => it)];
    const counts = groups.map(([name, { length }]) => `${length} ${name}`);
    return [`${badCommits.length} bad commits`, ...counts].join(', ');
  }

  const { report, belowFloor } = checks;
  return { add, describeBadCommits, report, belowFloor, commonBelowFloor };
}

/** `samples` are those from a bad commit until the next config. */
function describeCheck(samples: readonly Sample[]): string {
  const excused = samples.find(({ limit }) => limit !== null);
  if (excused) return `excused ${excused === samples[0] ? 'at once' : 'later'} (${excused.limit})`;
  const reachedPod = samples.some(({ git, ours }) =>
    ours.pods.some((it) => it.value === git.value),
  );
  return reachedPod ? 'armed with a canary' : 'armed without a canary';
}

function nameRule({ rule, message }: (typeof RULES)[number]): string {
  return `${rule} (${message})`;
}

/** Only the pods decide this. A commit counts whatever the strategy, the label or an outage. */
function whyNotCounted({ git, ours }: Sample): string | null {
  if (git.replicas < 2) return 'to fewer than two pods';
  const isHealthy = readyPods(ours).length >= git.replicas && ours.pods.every(isGood);
  return isHealthy ? null : 'to an unhealthy workload';
}
