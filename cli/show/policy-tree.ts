import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';
import { startOf } from '../../lib/policy/stored-progress.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { sayStart } from '../../operator/plan/words.ts';
import type { TargetPod } from '../cluster/pods.ts';
import { sayUnproved } from '../cluster/proof.ts';
import type { Words } from '../cluster/sidecar-log.ts';
import { span } from './format.ts';
import { why } from './history.ts';
import type { Colour } from './screen.ts';
import { bar, type Branch, type Piece } from './tree.ts';

/** `reload`: the record of the present rollout, or of the last one; null where it is gone. `pods`: a sentence where we may not read pods. */
export type Seen = { readonly policy: ReloadPolicy; readonly reload: Reload | null; readonly pods: readonly TargetPod[] | string };

type Status = NonNullable<ReloadPolicy['status']>;

const PHASES: Readonly<Record<NonNullable<Status['phase']>, Colour>> = {
  Healthy: 'green',
  Progressing: 'cyan',
  Paused: 'yellow',
  Degraded: 'red',
};

/** The policy, its rollout, the waves of it, and the pods in each. */
export function standing({ policy, reload, pods: found }: Seen): Branch {
  const pods = typeof found === 'string' ? [] : found;
  const { metadata, status = {} } = policy;
  const { phase, message, stableRevision, candidateRevision } = status;
  const rollout = rolloutOf(policy, reload, pods);
  const unproved = sayUnproved(policy);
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
          : podsAlone(pods, status)),
    ],
  };
}

/** Under way, or the last one: that one has no pods of its own any more. */
function rolloutOf({ metadata, spec, status = {} }: ReloadPolicy, reload: Reload | null, pods: readonly TargetPod[]): Branch | null {
  const { rollout = 0, outcome, candidateRevision, waves = [] } = status;
  if (rollout === 0) return null;
  const begun = why(sayStart(startOf(status)), reload?.spec.changedBy);
  const name = `${metadata.name}-${rollout}  `;
  if (!candidateRevision) return { line: [name, ...endOf(outcome)], message: reload?.status?.message ?? begun };
  const places = placesOf(pods, { rollout, candidate: candidateRevision, waves });
  const opened = waves.map((wave, i): Branch => {
    const isOpen = i === waves.length - 1;
    const here = pods.filter(({ name }) => places.get(name) === i);
    return { line: waveLine(i + 1, wave, isOpen), branches: podBranches(here, status) };
  });
  const next = spec.waves.slice(waves.length).map(
    ({ upTo, approval }, i): Branch => ({
      line: [['dim', `○ wave ${waves.length + i + 1}  up to ${upTo}`], ...(approval ? [', needs approval'] : [])],
    }),
  );
  const rest = pods.filter(({ name }) => !places.has(name));
  return {
    line: [name, ...bar(...reachedBy(candidateRevision, pods, status)), ' on the candidate'],
    message: begun,
    branches: [...opened, ...next, ...(rest.length > 0 ? [{ line: ['not asked'], branches: podBranches(rest, status) }] : [])],
  };
}

/** How many of how many, by what they say themselves; where some are not asked, by the last step of the rollout. */
function reachedBy(candidate: string, pods: readonly TargetPod[], { pods: counted }: Status): readonly [number, number] {
  const managed = pods.filter((pod) => pod.managed);
  const running = managed.map(({ words }) => (words !== null && typeof words !== 'string' ? (words.running?.revision ?? '') : null));
  return running.length === 0 || running.includes(null)
    ? [counted?.applied ?? 0, counted?.managed ?? 0]
    : [running.filter((revision) => revision === candidate).length, running.length];
}

function endOf(outcome: Status['outcome']): readonly Piece[] {
  if (outcome === undefined) return [['yellow', 'its pods go back to stable']];
  return [[outcome === 'Succeeded' ? 'green' : outcome === 'Superseded' ? 'dim' : 'red', outcome]];
}

type Wave = NonNullable<Status['waves']>[number];

function waveLine(number: number, { upTo, pods, openedAt, passedAt, approvedBy }: Wave, isOpen: boolean): readonly Piece[] {
  const state = passedAt ? `passed after ${span(Date.parse(passedAt) - Date.parse(openedAt))}` : isOpen ? 'open' : 'promoted';
  const approved = approvedBy ? `, approved by ${oneLine(approvedBy)}` : '';
  return [passedAt ? ['green', '✓'] : ['cyan', '●'], ` wave ${number}  up to ${upTo}  ${pods} in all, ${state}${approved}`];
}

type UnderWay = { readonly rollout: number; readonly candidate: string; readonly waves: readonly Wave[] };

/** By pod: the wave that was open when it was asked. Whoever was not asked in this rollout has none. */
function placesOf(pods: readonly TargetPod[], { rollout, candidate, waves }: UnderWay): ReadonlyMap<string, number> {
  return new Map(
    pods.flatMap(({ name, words }) => {
      if (words === null || typeof words === 'string' || !words.asked?.attempt.startsWith(`${rollout}.`)) return [];
      const { at, revision } = words.asked;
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

function podsAlone(pods: readonly TargetPod[], status: Status): readonly Branch[] {
  return pods.length === 0
    ? [{ line: [['yellow', 'no pod is selected']] }]
    : [{ line: [`${pods.length} ${pods.length === 1 ? 'pod' : 'pods'}`], branches: podBranches(pods, status) }];
}

/** Nobody reads a thousand lines: those in trouble come first, and the rest is counted. */
const SHOWN = 20;

export type PodState = { readonly mark: Piece; readonly state: string; readonly message?: string | undefined };

export function podBranches(pods: readonly TargetPod[], status: ReloadPolicyStatus): readonly Branch[] {
  const shown = pods.map((pod) => ({ pod, ...standingOf(pod, status) }));
  const width = Math.max(0, ...pods.map(({ name }) => name.length));
  const ordered = [...shown.filter(({ message }) => message), ...shown.filter(({ message }) => !message)];
  const branches = ordered.slice(0, SHOWN).map(({ pod: { name, words }, mark, state, message }): Branch => {
    const revision = words !== null && typeof words !== 'string' ? (words.running?.revision ?? '') : '';
    return { line: [mark, ` ${name.padEnd(width)}  ${revision ? `${revision}  ` : ''}${state}`], message };
  });
  return pods.length > SHOWN ? [...branches, { line: [['dim', `and ${pods.length - SHOWN} more`]] }] : branches;
}

/** How a pod stands, and why where something is wrong with it. */
export function standingOf(pod: TargetPod, status: ReloadPolicyStatus): PodState {
  const { name, managed, ready, words } = pod;
  const unready = ready ? '' : ', not Ready';
  if (!managed) return { mark: ['yellow', '!'], state: `takes no part${unready}` };
  const offence = status.offenders?.find((it) => it.member === name)?.message;
  if (words === null || typeof words === 'string')
    return {
      mark: offence ? ['red', '✗'] : ['dim', '?'],
      state: `${offence ? 'refused' : 'not known'}${unready}`,
      message: offence ?? words ?? undefined,
    };
  const message = refusalIn(words, status) ?? offence;
  if (message) return { mark: ['red', '✗'], state: `refused${unready}`, message };
  if (words.trouble) return { mark: ['yellow', '!'], state: `in trouble${unready}`, message: words.trouble };
  if (!words.answered) return { mark: ['cyan', '●'], state: `is asked for ${words.asked?.revision ?? ''}${unready}` };
  return { mark: ready ? ['green', '✓'] : ['yellow', '!'], state: `${words.running?.proof ?? 'has said nothing yet'}${unready}` };
}

/** Of the present rollout, or of the last one where that failed; in the operator's words. */
function refusalIn({ refused, running }: Words, { rollout = 0, outcome }: ReloadPolicyStatus): string | null {
  if (refused === null || !refused.attempt.startsWith(`${rollout}.`) || running?.revision === refused.revision) return null;
  return outcome === 'Succeeded' || outcome === 'Superseded' ? null : `refused ${refused.revision}: ${refused.message}`;
}
