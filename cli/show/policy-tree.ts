/**
 * Builds the tree that `kubectl reload get` prints: the policy, its rollout, the waves, and the
 * pods of each wave. Stable is the last revision that passed all waves. The candidate is the
 * revision that is rolling out.
 */

import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { splitClauses } from '../../lib/model/clauses.ts';
import { RATE_UNITS, sayShortened, sayStart } from '../../lib/model/words.ts';
import { type Explanation, explain, explainPast, listLines } from '../../lib/policy/explain.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { shortenDigests } from '../../lib/text/cut.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { Problem } from '../../lib/text/problem.ts';
import { describeWarnings } from '../cluster/objects.ts';
import { type ObservedPod, runningRevision } from '../cluster/pods.ts';
import { listArrivals, nameKey } from '../cluster/reads.ts';
import type { PodReport } from '../cluster/sidecar-log.ts';
import { findVerdict } from '../cluster/verdicts.ts';
import { findFleetPlace, isAlarming } from './change-progress.ts';
import { describeRollout } from './history.ts';
import { type Branch, type Colour, formatDuration, type Piece, progressBar } from './screen.ts';

/**
 * `reload` belongs to the current or last rollout, and is null if there is none. `pods` is a
 * Problem if the user may not read pods.
 */
export type PolicySnapshot = {
  readonly policy: ReloadPolicy;
  readonly reload: Reload | null;
  readonly pods: readonly ObservedPod[] | Problem;
  /** Without it, the tree explains the status alone. */
  readonly explanation?: Explanation;
};

const PHASE_COLOURS: Readonly<Record<NonNullable<ReloadPolicyStatus['phase']>, Colour>> = {
  Healthy: 'green',
  Progressing: 'cyan',
  Paused: 'yellow',
  Degraded: 'red',
};

export function buildPolicyTree(snapshot: PolicySnapshot): Branch {
  const { policy, reload, pods: podsOrProblem, explanation = explain(policy) } = snapshot;
  const pods = podsOrProblem instanceof Problem ? [] : podsOrProblem;
  const { metadata, status = {} } = policy;
  const { phase, stableRevision, candidateRevision } = status;
  const message = phase ? [...listLines(explanation), ...explanation.details] : [];
  const rollout = rolloutBranch(policy, reload, pods);
  // During a rollout, the pods are shown below their waves.
  const podList = candidateRevision ? [] : podListBranch(pods, status);
  const tree: Branch = {
    line: [
      ['bold', metadata.name],
      '  ',
      phase ? [PHASE_COLOURS[phase], phase] : 'not reconciled yet',
    ],
    message,
    branches: [
      ...(stableRevision ? [{ line: [`stable     ${stableRevision}`] }] : []),
      ...(candidateRevision && candidateRevision !== stableRevision
        ? [{ line: [`candidate  ${candidateRevision}`] }]
        : []),
      ...fleetBranches(policy),
      ...describeWarnings(policy).map((warning) => ({ line: [['yellow', warning]] }) as const),
      ...readBranches(policy),
      ...(rollout ? [rollout] : []),
      ...(podsOrProblem instanceof Problem
        ? [{ line: ['pods are not known'], message: podsOrProblem.message }]
        : podList),
    ],
  };
  const said = message.join(' ').toLowerCase();
  return { ...tree, branches: (tree.branches ?? []).map((it) => withoutRepeats(it, said)) };
}

/** Drops each message whose main clause the explanation has already, such as a pod's refusal. */
function withoutRepeats(branch: Branch, said: string): Branch {
  const isNew = (text: string) => !said.includes((splitClauses(text)[0] ?? '').toLowerCase());
  return {
    ...branch,
    message: [branch.message ?? []].flat().filter(isNew),
    branches: (branch.branches ?? []).map((it) => withoutRepeats(it, said)),
  };
}

function readBranches(policy: ReloadPolicy): readonly Branch[] {
  const branches = listArrivals(policy).map((arrival): Branch => {
    const text = `${nameKey(arrival)}: ${arrival.how}`;
    return { line: [arrival.isMissed ? ['yellow', text] : text] };
  });
  return branches.length === 0 ? [] : [{ line: ['changed files'], branches }];
}

function fleetBranches(policy: ReloadPolicy): readonly Branch[] {
  const place = findFleetPlace(policy);
  if (place === undefined) return [];
  const branches = place.open.flatMap(({ address, state }): Branch | [] =>
    address === null ? [] : { line: [`${address}  `, [isAlarming(state) ? 'red' : 'cyan', state]] },
  );
  return [{ line: [`fleet      ${place.name}, stage ${place.stage}`], branches }];
}

/** The branch of the current or last rollout. An ended rollout shows no waves and no pods. */
function rolloutBranch(
  { metadata, spec, status = {} }: ReloadPolicy,
  reload: Reload | null,
  pods: readonly ObservedPod[],
): Branch | null {
  const { rollout = 0, outcome, candidateRevision, waves = [] } = status;
  if (rollout === 0) return null;
  const reason = sayStart(rememberedIn(status).startedBy);
  const startCause = reload ? describeRollout({ ...reload.spec, reason }) : reason;
  const name = `${metadata.name}-${rollout}  `;
  if (!candidateRevision) {
    const why = reload && explainPast(reload).why;
    return { line: [name, ...outcomeText(outcome)], message: [startCause, ...(why ? [why] : [])] };
  }
  const waveIndexes = waveIndexByPod(pods, status);
  const openedWaves = waves.map((wave, i): Branch => {
    const isOpen = i === waves.length - 1;
    const podsOfWave = pods.filter(({ name }) => waveIndexes.get(name) === i);
    return {
      line: waveLine(i + 1, wave, isOpen),
      message: wave.gates,
      branches: podBranches(podsOfWave, status),
    };
  });
  const usesWaves = rememberedIn(status).noWaves === null;
  const unopenedWaves = usesWaves ? spec.waves.slice(waves.length) : [];
  const remainingWaves = unopenedWaves.map(
    ({ upTo, approval }, i): Branch => ({
      line: [
        ['dim', `○ wave ${waves.length + i + 1}  up to ${upTo}`],
        ...(approval ? [', needs approval'] : []),
      ],
    }),
  );
  const unassignedPods = pods.filter(({ name }) => !waveIndexes.has(name));
  // If the content stays the same, the rollout only replaces pods.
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
      ...(unassignedPods.length > 0
        ? [{ line: ['not updated'], branches: podBranches(unassignedPods, status) }]
        : []),
    ],
  };
}

/**
 * A gate's result in the current bake. A gate that compares errors also shows the rates of its last
 * intervals.
 */
function gateBranch({
  name,
  verdict,
  message,
  rates,
}: NonNullable<ReloadPolicyStatus['gates']>[number]): Branch {
  const line = [`gate ${oneLine(name)}  ${verdict}`];
  if (rates === undefined) return { line, message, branches: [] };
  const rateRow = (side: 'canary' | 'stable'): Branch => {
    const columns = rates[side].map((rate) => rate.padStart(5));
    return { line: [`${side}${columns.join('')} ${RATE_UNITS[rates.unit]}`] };
  };
  return { line, message, branches: [rateRow('canary'), rateRow('stable')] };
}

/**
 * Returns [pods on the candidate, managed pods]. The pods' reports are counted. If a report is
 * missing, the status gives the numbers.
 */
function countOnCandidate(
  candidate: string,
  pods: readonly ObservedPod[],
  { pods: statusCounts }: ReloadPolicyStatus,
): readonly [number, number] {
  const running = pods.filter((pod) => pod.managed).map(runningRevision);
  return running.length === 0 || running.includes(null)
    ? [statusCounts?.applied ?? 0, statusCounts?.managed ?? 0]
    : [running.filter((revision) => revision === candidate).length, running.length];
}

function outcomeText(outcome: ReloadPolicyStatus['outcome']): readonly Piece[] {
  if (outcome === undefined) return [['yellow', 'its pods are returning to stable']];
  if (outcome === 'Succeeded') return [['green', outcome]];
  return [[outcome === 'Superseded' ? 'dim' : 'red', outcome]];
}

type Wave = NonNullable<ReloadPolicyStatus['waves']>[number];

function waveLine(
  number: number,
  { upTo, pods, openTime, passTime, approvedBy, shortened }: Wave,
  isOpen: boolean,
): readonly Piece[] {
  const stateUnlessPassed = isOpen ? 'open' : 'promoted';
  const state = passTime
    ? `done after ${formatDuration(Date.parse(passTime) - Date.parse(openTime))}`
    : stateUnlessPassed;
  const early = shortened ? `; its bake ${sayShortened(shortened)}` : '';
  const approved = approvedBy ? `, approved by ${oneLine(approvedBy)}` : '';
  return [
    passTime ? ['green', '✓'] : ['cyan', '●'],
    ` wave ${number}  up to ${upTo}  ${pods} in all, ${state}${approved}${early}`,
  ];
}

/**
 * Maps a pod's name to the index of the wave that assigned it the candidate. Other pods are left
 * out.
 */
function waveIndexByPod(
  pods: readonly ObservedPod[],
  { rollout, candidateRevision, waves = [] }: ReloadPolicyStatus,
): Map<string, number> {
  const indexes = new Map<string, number>();
  for (const { name, report } of pods) {
    const assignment = report instanceof Problem ? null : report?.assignment;
    // An attempt starts with the rollout's number, as in `7.1`. A pod that starts during the
    // rollout may get stable in the same attempt.
    if (!assignment?.attempt.startsWith(`${rollout}.`) || assignment.revision !== candidateRevision)
      continue;
    const index = waves.findLastIndex(({ openTime }) => Date.parse(openTime) <= assignment.at);
    // A node's clock may be behind the operator's, so the assignment may seem older than the first
    // wave.
    indexes.set(name, Math.max(0, index));
  }
  return indexes;
}

function podListBranch(
  pods: readonly ObservedPod[],
  status: ReloadPolicyStatus,
): readonly Branch[] {
  if (pods.length === 0) return [{ line: [['yellow', 'no pod is selected']] }];
  const title = `${pods.length} ${pods.length === 1 ? 'pod' : 'pods'}`;
  return [{ line: [title], branches: podBranches(pods, status) }];
}

/** Pods with a problem are shown first. Pods beyond this limit are only counted. */
const MAX_PODS_SHOWN = 20;

export type PodState = {
  readonly mark: Piece;
  readonly state: string;
  readonly message?: string | undefined;
};

function podBranches(pods: readonly ObservedPod[], status: ReloadPolicyStatus): readonly Branch[] {
  const shown = pods.map((pod) => ({ pod, ...describePod(pod, status) }));
  const width = Math.max(0, ...pods.map(({ name }) => name.length));
  const ordered = [
    ...shown.filter(({ message }) => message),
    ...shown.filter(({ message }) => !message),
  ];
  const branches = ordered.slice(0, MAX_PODS_SHOWN).map(({ pod, mark, state, message }): Branch => {
    const revision = runningRevision(pod);
    return {
      line: [mark, ` ${pod.name.padEnd(width)}  ${revision ? `${revision}  ` : ''}${state}`],
      message,
    };
  });
  return pods.length > MAX_PODS_SHOWN
    ? [...branches, { line: [['dim', `and ${pods.length - MAX_PODS_SHOWN} more`]] }]
    : branches;
}

/** The mark and state of a pod, with a message if the pod has a problem. */
export function describePod(pod: ObservedPod, status: ReloadPolicyStatus): PodState {
  const described = describeWithoutReadiness(pod, status);
  return pod.ready ? described : { ...described, state: `${described.state}, not Ready` };
}

function describeWithoutReadiness(pod: ObservedPod, status: ReloadPolicyStatus): PodState {
  const { name, managed, ready, failure, report } = pod;
  if (!managed) return { mark: ['yellow', '!'], state: 'not protected' };
  // `status.failedPods` lists the pods that refused or failed. It is the only source if the pod's
  // log was not read.
  const failedPod = status.failedPods?.find((it) => it.name === name);
  // A crash shows in the pod before the operator has judged it.
  if (failedPod?.failing || failure)
    return { mark: ['red', '✗'], state: 'fails', message: failedPod?.message ?? failure };
  const failureInStatus = failedPod?.message;
  if (report === null || report instanceof Problem)
    return {
      mark: failureInStatus ? ['red', '✗'] : ['dim', '?'],
      state: failureInStatus ? 'refused' : 'not known',
      message: failureInStatus ?? report?.message,
    };
  const message = currentRefusal(report, status) ?? failureInStatus;
  if (message) return { mark: ['red', '✗'], state: 'refused', message };
  return withVerdict(describeReport(report, ready), findVerdict(status, name));
}

/** The proof in a sidecar's log does not tell whether the app runs the files. */
function withVerdict(described: PodState, verdict: ReturnType<typeof findVerdict>): PodState {
  if (verdict === null || described.message !== undefined) return described;
  if (verdict === 'unlisted') return { ...described, mark: ['dim', '?'] };
  const words = verdict.state === 'Lacks' ? 'lacks the edit' : 'not known to run the edit';
  return { mark: ['yellow', '!'], state: `${described.state}, ${words} (${verdict.reason})` };
}

/** The state of a pod that neither fails nor has refused, by its sidecar's report. */
function describeReport(report: PodReport, ready: boolean): PodState {
  if (report.trouble)
    return { mark: ['yellow', '!'], state: 'in trouble', message: report.trouble };
  if (!report.isAcknowledged)
    return {
      mark: ['cyan', '●'],
      state: shortenDigests(`is assigned ${report.assignment?.revision ?? ''}`),
    };
  return {
    mark: ready ? ['green', '✓'] : ['yellow', '!'],
    state: report.running?.proof ?? 'has not reported yet',
  };
}

/**
 * The pod's refusal in the current rollout, or in the last rollout if that one failed. The wording
 * equals the operator's.
 */
function currentRefusal(
  { refused, running }: PodReport,
  { rollout = 0, outcome, phase }: ReloadPolicyStatus,
): string | null {
  // After a revert, the policy is Healthy without a new rollout.
  if (refused === null || phase === 'Healthy') return null;
  const isFromThisRollout = refused.attempt.startsWith(`${rollout}.`);
  const hasAppliedSince = running?.revision === refused.revision;
  const endedWithoutFailure = outcome === 'Succeeded' || outcome === 'Superseded';
  if (!isFromThisRollout || hasAppliedSince || endedWithoutFailure) return null;
  return shortenDigests(`refused ${refused.revision}: ${refused.message}`);
}
