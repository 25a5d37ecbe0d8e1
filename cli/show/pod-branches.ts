import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { TargetPod } from '../cluster/pods.ts';
import type { Words } from '../cluster/sidecar-log.ts';
import type { Branch, Piece } from './tree.ts';

/** Nobody reads a thousand lines: those in trouble come first, and the rest is counted. */
const SHOWN = 20;

export type Standing = { readonly mark: Piece; readonly state: string; readonly message?: string | undefined };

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
export function standingOf(pod: TargetPod, status: ReloadPolicyStatus): Standing {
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
