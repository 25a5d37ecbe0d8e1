import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';
import { startOf } from '../../lib/policy/stored-progress.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { sayStart } from '../../operator/plan/words.ts';
import type { ObservedPod } from '../cluster/pods.ts';
import { describeUnproved } from '../cluster/proof.ts';
import type { PodReport } from '../cluster/sidecar-log.ts';
import { formatDuration } from './format.ts';
import { withEditor } from './history.ts';
import type { Colour } from './screen.ts';
import { progressBar, type Branch, type Piece } from './tree.ts';

/** `reload`: the record of the present rollout, or of the last one; null where it is gone. `pods`: a sentence where we may not read pods. */
export type PolicySnapshot = {
  readonly policy: ReloadPolicy;
  readonly reload: Reload | null;
  readonly pods: readonly ObservedPod[] | string;
};

type Status = NonNullable<ReloadPolicy['status']>;

const PHASES: Readonly<Record<NonNullable<Status['phase']>, Colour>> = {
  Healthy: 'green',
  Progressing: 'cyan',
  Paused: 'yellow',
  Degraded: 'red',
};

/** The policy, its rollout, the waves of it, and the pods in each. */
export function buildPolicyTree({ policy, reload, pods: found }: PolicySnapshot): Branch {
  const pods = typeof found === 'string' ? [] : found;
  const { metadata, status = {} } = policy;
  const { phase, message, stableRevision, candidateRevision } = status;
  const rollout = rolloutBranch(policy, reload, pods);
  const unproved = describeUnproved(policy);
  return {
    line: [['bold', metadata.name], '  ', phase ? [PHASES[phase], phase] : 'no operator has looked yet'],
    message,
    branches: [
      ...(stableRevision ? [{ line: [`stable     ${stableRevision}`] }] : []),
      ...(candidateRevision ? [{ line: [`candidate  ${candidateRevision}`] }] : []),
      ...(unproved === null ? [] : [{ line: [['yellow', unproved]] } as const]),
      ...(rollout ? [rollout] : []),
      ...(typeof found === 'string'
        ? [{ line: ['pods are not known'], message: found }]
        : candidateRevision
          ? []
          : podListBranch(pods, status)),
    ],
  };
}

/** Under way, or the last one: that one has no pods of its own any more. */
function rolloutBranch({ metadata, spec, status = {} }: ReloadPolicy, reload: Reload | null, pods: readonly ObservedPod[]): Branch | null {
  const { rollout = 0, outcome, candidateRevision, waves = [] } = status;
  if (rollout === 0) return null;
  const begun = withEditor(sayStart(startOf(status)), reload?.spec.changedBy);
  const name = `${metadata.name}-${rollout}  `;
  if (!candidateRevision) return { line: [name, ...outcomeText(outcome)], message: reload?.status?.message ?? begun };
  const waveIndexes = waveIndexByPod(pods, { rollout, candidate: candidateRevision, waves });
  const opened = waves.map((wave, i): Branch => {
    const isOpen = i === waves.length - 1;
    const here = pods.filter(({ name }) => waveIndexes.get(name) === i);
    return { line: waveLine(i + 1, wave, isOpen), branches: podBranches(here, status) };
  });
  const next = spec.waves.slice(waves.length).map(
    ({ upTo, approval }, i): Branch => ({
      line: [['dim', `○ wave ${waves.length + i + 1}  up to ${upTo}`], ...(approval ? [', needs approval'] : [])],
    }),
  );
  const rest = pods.filter(({ name }) => !waveIndexes.has(name));
  return {
    line: [name, ...progressBar(...countOnCandidate(candidateRevision, pods, status)), ' on the candidate'],
    message: begun,
    branches: [...opened, ...next, ...(rest.length > 0 ? [{ line: ['not asked'], branches: podBranches(rest, status) }] : [])],
  };
}

/** How many of how many, by what they say themselves; where some are not asked, by the last step of the rollout. */
function countOnCandidate(candidate: string, pods: readonly ObservedPod[], { pods: counted }: Status): readonly [number, number] {
  const managed = pods.filter((pod) => pod.managed);
  const running = managed.map(({ report }) => (report !== null && typeof report !== 'string' ? (report.running?.revision ?? '') : null));
  return running.length === 0 || running.includes(null)
    ? [counted?.applied ?? 0, counted?.managed ?? 0]
    : [running.filter((revision) => revision === candidate).length, running.length];
}

function outcomeText(outcome: Status['outcome']): readonly Piece[] {
  if (outcome === undefined) return [['yellow', 'its pods go back to stable']];
  return [[outcome === 'Succeeded' ? 'green' : outcome === 'Superseded' ? 'dim' : 'red', outcome]];
}

type Wave = NonNullable<Status['waves']>[number];

function waveLine(number: number, { upTo, pods, openedAt, passedAt, approvedBy }: Wave, isOpen: boolean): readonly Piece[] {
  const state = passedAt ? `passed after ${formatDuration(Date.parse(passedAt) - Date.parse(openedAt))}` : isOpen ? 'open' : 'promoted';
  const approved = approvedBy ? `, approved by ${oneLine(approvedBy)}` : '';
  return [passedAt ? ['green', '✓'] : ['cyan', '●'], ` wave ${number}  up to ${upTo}  ${pods} in all, ${state}${approved}`];
}

type OpenRollout = { readonly rollout: number; readonly candidate: string; readonly waves: readonly Wave[] };

/** By pod: the wave that was open when it was asked. Whoever was not asked in this rollout has none. */
function waveIndexByPod(pods: readonly ObservedPod[], { rollout, candidate, waves }: OpenRollout): ReadonlyMap<string, number> {
  return new Map(
    pods.flatMap(({ name, report }) => {
      if (report === null || typeof report === 'string' || !report.asked?.attempt.startsWith(`${rollout}.`)) return [];
      const { at, revision } = report.asked;
      // Who is born meanwhile is told by the same attempt to run stable.
      if (revision !== candidate) return [];
      // The clock of a node may be behind the operator's.
      return [
        [
          name,
          Math.max(
            0,
            waves.findLastIndex(({ openedAt }) => Date.parse(openedAt) <= at),
          ),
        ] as const,
      ];
    }),
  );
}

function podListBranch(pods: readonly ObservedPod[], status: Status): readonly Branch[] {
  return pods.length === 0
    ? [{ line: [['yellow', 'no pod is selected']] }]
    : [{ line: [`${pods.length} ${pods.length === 1 ? 'pod' : 'pods'}`], branches: podBranches(pods, status) }];
}

/** Nobody reads a thousand lines: those in trouble come first, and the rest is counted. */
const MAX_PODS_SHOWN = 20;

export type PodState = { readonly mark: Piece; readonly state: string; readonly message?: string | undefined };

function podBranches(pods: readonly ObservedPod[], status: ReloadPolicyStatus): readonly Branch[] {
  const shown = pods.map((pod) => ({ pod, ...describePod(pod, status) }));
  const width = Math.max(0, ...pods.map(({ name }) => name.length));
  const ordered = [...shown.filter(({ message }) => message), ...shown.filter(({ message }) => !message)];
  const branches = ordered.slice(0, MAX_PODS_SHOWN).map(({ pod: { name, report }, mark, state, message }): Branch => {
    const revision = report !== null && typeof report !== 'string' ? (report.running?.revision ?? '') : '';
    return { line: [mark, ` ${name.padEnd(width)}  ${revision ? `${revision}  ` : ''}${state}`], message };
  });
  return pods.length > MAX_PODS_SHOWN ? [...branches, { line: [['dim', `and ${pods.length - MAX_PODS_SHOWN} more`]] }] : branches;
}

/** How a pod stands, and why where something is wrong with it. */
export function describePod(pod: ObservedPod, status: ReloadPolicyStatus): PodState {
  const { name, managed, ready, report } = pod;
  const unready = ready ? '' : ', not Ready';
  if (!managed) return { mark: ['yellow', '!'], state: `takes no part${unready}` };
  const offence = status.offenders?.find((it) => it.member === name)?.message;
  if (report === null || typeof report === 'string')
    return {
      mark: offence ? ['red', '✗'] : ['dim', '?'],
      state: `${offence ? 'refused' : 'not known'}${unready}`,
      message: offence ?? report ?? undefined,
    };
  const message = currentRefusal(report, status) ?? offence;
  if (message) return { mark: ['red', '✗'], state: `refused${unready}`, message };
  if (report.trouble) return { mark: ['yellow', '!'], state: `in trouble${unready}`, message: report.trouble };
  if (!report.answered) return { mark: ['cyan', '●'], state: `is asked for ${report.asked?.revision ?? ''}${unready}` };
  return { mark: ready ? ['green', '✓'] : ['yellow', '!'], state: `${report.running?.proof ?? 'has said nothing yet'}${unready}` };
}

/** Of the present rollout, or of the last one where that failed; in the operator's words. */
function currentRefusal({ refused, running }: PodReport, { rollout = 0, outcome }: ReloadPolicyStatus): string | null {
  if (refused === null || !refused.attempt.startsWith(`${rollout}.`) || running?.revision === refused.revision) return null;
  return outcome === 'Succeeded' || outcome === 'Superseded' ? null : `refused ${refused.revision}: ${refused.message}`;
}
