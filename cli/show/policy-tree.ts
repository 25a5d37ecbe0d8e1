import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { sayStart } from '../../operator/plan/words.ts';
import type { ObservedPod, PodReport } from '../cluster/pods.ts';
import { describeWarnings } from '../cluster/proof.ts';
import { withEditor } from './history.ts';
import { type Colour, formatDuration } from './screen.ts';
import { progressBar, type Branch, type Piece } from './tree.ts';

/** `reload` belongs to the current or last rollout, and is null if there is none. `pods` is an error message if the user may not read pods. */
export type PolicySnapshot = {
  readonly policy: ReloadPolicy;
  readonly reload: Reload | null;
  readonly pods: readonly ObservedPod[] | string;
};

type Status = NonNullable<ReloadPolicy['status']>;

const PHASE_COLOURS: Readonly<Record<NonNullable<Status['phase']>, Colour>> = {
  Healthy: 'green',
  Progressing: 'cyan',
  Paused: 'yellow',
  Degraded: 'red',
};

/** Builds the tree of `kubectl reload get`: the policy, its rollout, the waves, and the pods of each wave. */
export function buildPolicyTree({ policy, reload, pods: podsOrError }: PolicySnapshot): Branch {
  const pods = typeof podsOrError === 'string' ? [] : podsOrError;
  const { metadata, status = {} } = policy;
  const { phase, message, stableRevision, candidateRevision } = status;
  const rollout = rolloutBranch(policy, reload, pods);
  const warnings = describeWarnings(policy);
  return {
    line: [['bold', metadata.name], '  ', phase ? [PHASE_COLOURS[phase], phase] : 'no operator has looked yet'],
    message,
    branches: [
      ...(stableRevision ? [{ line: [`stable     ${stableRevision}`] }] : []),
      ...(candidateRevision && candidateRevision !== stableRevision ? [{ line: [`candidate  ${candidateRevision}`] }] : []),
      ...warnings.map((warning) => ({ line: [['yellow', warning]] }) as const),
      ...(rollout ? [rollout] : []),
      ...(typeof podsOrError === 'string'
        ? [{ line: ['pods are not known'], message: podsOrError }]
        : candidateRevision
          ? []
          : podListBranch(pods, status)),
    ],
  };
}

/** The branch of the current or last rollout. An ended rollout shows no waves and no pods. */
function rolloutBranch({ metadata, spec, status = {} }: ReloadPolicy, reload: Reload | null, pods: readonly ObservedPod[]): Branch | null {
  const { rollout = 0, outcome, candidateRevision, waves = [] } = status;
  if (rollout === 0) return null;
  const startCause = withEditor(sayStart(rememberedIn(status).startedBy), reload?.spec.changedBy);
  const name = `${metadata.name}-${rollout}  `;
  if (!candidateRevision) return { line: [name, ...outcomeText(outcome)], message: reload?.status?.message ?? startCause };
  const waveIndexes = waveIndexByPod(pods, { rollout, candidate: candidateRevision, waves });
  const openedWaves = waves.map((wave, i): Branch => {
    const isOpen = i === waves.length - 1;
    const podsOfWave = pods.filter(({ name }) => waveIndexes.get(name) === i);
    return { line: waveLine(i + 1, wave, isOpen), branches: podBranches(podsOfWave, status) };
  });
  const remainingWaves = (rememberedIn(status).noWaves === null ? spec.waves.slice(waves.length) : []).map(
    ({ upTo, approval }, i): Branch => ({
      line: [['dim', `○ wave ${waves.length + i + 1}  up to ${upTo}`], ...(approval ? [', needs approval'] : [])],
    }),
  );
  const unassignedPods = pods.filter(({ name }) => !waveIndexes.has(name));
  const progress =
    candidateRevision === status.stableRevision
      ? [...progressBar(waveIndexes.size, pods.length), ' replaced']
      : [...progressBar(...countOnCandidate(candidateRevision, pods, status)), ' on the candidate'];
  return {
    line: [name, ...progress],
    message: startCause,
    branches: [
      ...openedWaves,
      ...(status.gates ?? []).map(gateBranch),
      ...remainingWaves,
      ...(unassignedPods.length > 0 ? [{ line: ['not asked'], branches: podBranches(unassignedPods, status) }] : []),
    ],
  };
}

/** A gate's result in the current bake. A gate that compares errors also shows the rates of its last intervals. */
function gateBranch({ name, verdict, message, rates }: NonNullable<Status['gates']>[number]): Branch {
  const sides = rates === undefined ? [] : (['canary', 'stable'] as const);
  const row = (side: 'canary' | 'stable') => `${side}${rates?.[side].map((rate) => String(rate).padStart(5)).join('')} ${rates?.unit}`;
  return { line: [`gate ${oneLine(name)}  ${verdict}`], message, branches: sides.map((side) => ({ line: [row(side)] })) };
}

/** Returns [pods on the candidate, managed pods]. The pods' reports are counted. If a report is missing, the status gives the numbers. */
function countOnCandidate(candidate: string, pods: readonly ObservedPod[], { pods: statusCounts }: Status): readonly [number, number] {
  const managed = pods.filter((pod) => pod.managed);
  const running = managed.map(({ report }) => (report !== null && typeof report !== 'string' ? (report.running?.revision ?? '') : null));
  return running.length === 0 || running.includes(null)
    ? [statusCounts?.applied ?? 0, statusCounts?.managed ?? 0]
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

/** Maps a pod's name to the index of the wave that assigned it the candidate. Other pods are left out. */
function waveIndexByPod(pods: readonly ObservedPod[], { rollout, candidate, waves }: OpenRollout): ReadonlyMap<string, number> {
  return new Map(
    pods.flatMap(({ name, report }) => {
      // `asked` is the pod's last assignment. Its attempt starts with the rollout's number, as in `7.1`.
      if (report === null || typeof report === 'string' || !report.asked?.attempt.startsWith(`${rollout}.`)) return [];
      const { at, revision } = report.asked;
      // A pod that starts during the rollout may be assigned stable, in the same attempt.
      if (revision !== candidate) return [];
      // The index is at least 0, because a node's clock may be behind the operator's.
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

/** Pods with a problem are shown first. Pods beyond this limit are only counted. */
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

/** The mark and state of a pod, with a message if the pod has a problem. */
export function describePod(pod: ObservedPod, status: ReloadPolicyStatus): PodState {
  const { name, managed, ready, report } = pod;
  const unready = ready ? '' : ', not Ready';
  if (!managed) return { mark: ['yellow', '!'], state: `takes no part${unready}` };
  // `status.offenders` lists the pods that refused or failed. It is the only source if the pod's log was not read.
  const offender = status.offenders?.find((it) => it.member === name);
  if (offender?.isFailing) return { mark: ['red', '✗'], state: `fails${unready}`, message: offender.message };
  const failureInStatus = offender?.message;
  if (report === null || typeof report === 'string')
    return {
      mark: failureInStatus ? ['red', '✗'] : ['dim', '?'],
      state: `${failureInStatus ? 'refused' : 'not known'}${unready}`,
      message: failureInStatus ?? report ?? undefined,
    };
  const message = currentRefusal(report, status) ?? failureInStatus;
  if (message) return { mark: ['red', '✗'], state: `refused${unready}`, message };
  if (report.trouble) return { mark: ['yellow', '!'], state: `in trouble${unready}`, message: report.trouble };
  if (!report.answered) return { mark: ['cyan', '●'], state: `is asked for ${report.asked?.revision ?? ''}${unready}` };
  return { mark: ready ? ['green', '✓'] : ['yellow', '!'], state: `${report.running?.proof ?? 'has said nothing yet'}${unready}` };
}

/** The pod's refusal in the current rollout, or in the last rollout if that one failed. The wording equals the operator's. */
function currentRefusal({ refused, running }: PodReport, { rollout = 0, outcome }: ReloadPolicyStatus): string | null {
  if (refused === null || !refused.attempt.startsWith(`${rollout}.`) || running?.revision === refused.revision) return null;
  return outcome === 'Succeeded' || outcome === 'Superseded' ? null : `refused ${refused.revision}: ${refused.message}`;
}
