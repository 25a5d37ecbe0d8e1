/**
 * Says what an action will do, or why it will be refused. The commands and the dashboard's buttons
 * both ask this file. It gives the action to the planner's own checks, with the facts that the
 * status has. The operator has the last word, because the policy may change meanwhile.
 */

import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { stableIn } from '../../crds/reload-policy-status.ts';
import { withPeriod } from '../../lib/model/clauses.ts';
import { INITIAL_PROGRESS } from '../../lib/model/progress.ts';
import { isByPerson, type Reason, SOURCE_FAULTS } from '../../lib/model/reasons.ts';
import type { RevisionRequest, Situation } from '../../lib/model/situation.ts';
import { listRevoked } from '../../lib/model/source-table.ts';
import { toPlannerPolicy } from '../../lib/policy/planned-policy.ts';
import { keptRevisions } from '../../lib/policy/policy-reloads.ts';
import { progressOf, rememberedIn } from '../../lib/policy/policy-status.ts';
import { BLANK_REQUEST, chooseUndoTarget, toUndoRequest } from '../../lib/policy/undo-target.ts';
import { isRevoked } from '../../lib/sources/revisions.ts';
import { shortenDigests } from '../../lib/text/cut.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { causeOf, digestSpecs, type View } from '../../operator/plan/state/index.ts';
import { viewOf, whyActionRefused, whyRefused } from '../../operator/plan/steps/index.ts';
import {
  describeHoldsAfterResume,
  describeNoRollout,
  describeRemainingHolds,
  findWaveToApprove,
  isRolloutPaused,
  openReloadName,
  retryableRevisions,
} from './request.ts';

type ActionName = 'approve' | 'pause' | 'resume' | 'promote' | 'abort' | 'retry' | 'undo';

export type ActionPreview = {
  /** The command line, without `--reason`. */
  readonly args: readonly string[];
  readonly effect: string;
  /** Null if the action is allowed. */
  readonly refusal: string | null;
  /** What the user has seen, so that a caller can tell whether the rollout has moved on. */
  readonly target: { readonly rollout: number; readonly revision: string };
};

/** `reloads` is oldest first. */
export function previewAction(
  name: ActionName,
  stored: ReloadPolicy,
  reloads: readonly Reload[],
  { isFrozen = false } = {},
): ActionPreview {
  const policy = withStops(stored, isFrozen);
  const { rollout = 0, candidateRevision: revision = '', reasons = [] } = policy.status ?? {};
  const defaults = { args: [name, policy.metadata.name], target: { rollout, revision } };
  const preview = { ...defaults, ...PREVIEWS[name](policy, reloads) };
  const isOff = reasons.some(({ reason }) => reason === 'SwitchedOff');
  const refusal = isOff ? 'Fleet Reload is switched off in this namespace' : preview.refusal;
  const say = (text: string) => oneLine(shortenDigests(text));
  return { ...preview, effect: say(preview.effect), refusal: refusal && say(refusal) };
}

/** The status names a pause or a freeze only while it holds something. */
function withStops(policy: ReloadPolicy, isFrozen: boolean): ReloadPolicy {
  const { metadata, spec, status = {} } = policy;
  const { reasons = [] } = status;
  const stops = [
    ...(spec.paused ? [{ reason: 'PolicyPaused' }] : []),
    ...(isFrozen
      ? [{ reason: 'Frozen', text: `the namespace ${metadata.namespace} is frozen` }]
      : []),
  ].filter((stop) => reasons.every(({ reason }) => reason !== stop.reason));
  return { ...policy, status: { ...status, reasons: [...reasons, ...stops] } };
}

type Preview = Pick<ActionPreview, 'effect' | 'refusal'> & Partial<ActionPreview>;

const PREVIEWS: Readonly<
  Record<ActionName, (policy: ReloadPolicy, reloads: readonly Reload[]) => Preview>
> = {
  approve: (policy) => {
    const wave = findWaveToApprove(policy.status ?? {});
    const opens = sayOpening(policy, `Wave ${wave} of ${policy.spec.waves.length}`, '');
    return {
      args: ['approve', policy.metadata.name, ...(wave === null ? [] : ['--wave', String(wave)])],
      effect: `${opens} Its pods get ${sayCandidate(policy)}.`,
      refusal: wave === null ? 'no wave is waiting for approval' : whyNot('approve', policy, wave),
    };
  },
  pause: (policy) => ({
    effect: `No further pod gets ${sayCandidate(policy)}, and no wave opens, until you resume.`,
    refusal: whyNot('pause', policy, null),
  }),
  resume: (policy) => {
    const holds = describeHoldsAfterResume(policy);
    const reload = openReloadName(policy);
    const ifOpen = isRolloutPaused(policy) ? null : `${reload} is not paused`;
    return {
      effect:
        holds === null
          ? 'The rollout continues from where it stopped.'
          : `Your pause ends, but the rollout is still held: ${holds}.`,
      refusal: reload === null ? describeNoRollout(policy) : ifOpen,
    };
  },
  promote: (policy) => {
    const { length } = policy.spec.waves;
    const wave = (policy.status?.wave ?? 0) + 1;
    const skipped = ', without the rest of the bake, its gates or an approval';
    const holds = describeRemainingHolds(policy);
    const end = `The rollout succeeds as soon as all pods have ${sayCandidate(policy)}, without the rest of the bake and its gates.`;
    const effect =
      wave > length
        ? `${end}${holds === null ? '' : ` It is still held: ${holds}.`}`
        : `${sayOpening(policy, `Wave ${wave} of ${length}`, skipped)} Its pods get ${sayCandidate(policy)}.`;
    const { failed } = rememberedIn(policy.status ?? {});
    return {
      effect: failed ? `The change has failed: ${withPeriod(failed.message)} ${effect}` : effect,
      refusal: whyNot('promote', policy, wave > length ? null : wave),
    };
  },
  abort: (policy) => {
    const { stableRevision: stable, candidateRevision } = policy.status ?? {};
    const candidate = sayCandidate(policy);
    const old = candidateRevision === stable ? 'the previous template' : stable;
    const pods = stable ? `Pods on ${candidate} go back to ${old}.` : 'The pods stay as they are.';
    return {
      effect: `${pods} The change is refused until you retry it, or revert it and apply it again.`,
      refusal: whyNot('abort', policy, null),
    };
  },
  retry: previewRetry,
  undo: previewUndo,
};

/** An approval or a promotion skips no hold. */
function sayOpening(policy: ReloadPolicy, wave: string, skipped: string): string {
  const holds = describeRemainingHolds(policy);
  return holds === null
    ? `${wave} opens now${skipped}.`
    : `Nothing opens yet, because the rollout is still held: ${holds}. ${wave} opens after that${skipped}.`;
}

/** A rollout of a template alone keeps the revision. */
function sayCandidate({ status = {} }: ReloadPolicy): string {
  const { candidateRevision = 'the change', stableRevision } = status;
  if (candidateRevision !== stableRevision) return candidateRevision;
  const progress = progressOf(status);
  return progress !== null && causeOf(progress).restart ? 'its restart' : 'the new pod template';
}

function whyNot(
  action: Parameters<typeof whyActionRefused>[1],
  policy: ReloadPolicy,
  wave: number | null,
): string | null {
  if (openReloadName(policy) === null) return describeNoRollout(policy);
  return whyActionRefused(viewOfStatus(policy, []), action, wave);
}

/** Retries the revision that failed last. */
function previewRetry(policy: ReloadPolicy, reloads: readonly Reload[]): Preview {
  const { metadata, status = {} } = policy;
  const failed = retryableRevisions(status).at(-1);
  if (failed === undefined) return { effect: '', refusal: 'no revision is refused' };
  const { revision, rollout, reason, message } = failed;
  const change = revision === status.stableRevision ? 'The new pod template' : revision;
  const isAskedFor = [status.sourceRevision, status.candidateRevision].includes(revision);
  const holds = describeRemainingHolds(policy);
  const when = holds === null ? '' : `, after this hold has ended: ${holds}`;
  const result = isAskedFor
    ? `rolls out again from wave 1${when}`
    : 'is no longer refused. Nothing rolls out, because the sources have other content';
  const request: RevisionRequest = { ...BLANK_REQUEST, kind: 'retry', rollout };
  return {
    args: ['retry', revision, '--policy', metadata.name],
    effect: `${change} ${result}. ${isByPerson(reason) ? 'It was' : 'It failed because:'} ${message}`,
    refusal: whyRefused(viewOfStatus(policy, reloads), request),
    target: { rollout, revision },
  };
}

function previewUndo(policy: ReloadPolicy, reloads: readonly Reload[]): Preview {
  const { metadata, status = {} } = policy;
  const { rollout = 0, stableRevision, candidateRevision } = status;
  const progress = progressOf(status);
  if (candidateRevision !== undefined && progress !== null && !causeOf(progress).restart)
    return { effect: '', refusal: 'a rollout is under way: abort takes its pods back to stable' };
  const chosen = chooseUndoTarget(policy, reloads);
  if (chosen.refusal !== null) return { effect: '', refusal: chosen.refusal };
  const { revision } = chosen;
  const request = toUndoRequest(revision, policy, reloads);
  return {
    args: ['undo', metadata.name, '--to', revision],
    effect: `The pods go back from ${stableRevision} to ${sayUndoResult(policy, reloads, revision)}. The current content of the sources is skipped until it changes.`,
    refusal: whyRefused(viewOfStatus(policy, reloads), request),
    target: { rollout, revision },
  };
}

/** An undo restores no Secret, so the pods may get a revision that has never had a rollout. */
function sayUndoResult(policy: ReloadPolicy, reloads: readonly Reload[], revision: string): string {
  const kept = sayKeptSecrets(policy, reloads, revision);
  return kept === null ? revision : `the ConfigMaps of ${revision}. ${kept}`;
}

/** Null if that revision has the same Secrets as stable. */
export function sayKeptSecrets(
  policy: ReloadPolicy,
  reloads: readonly Reload[],
  revision: string,
): string | null {
  const earlier = keptRevisions(policy, reloads).get(revision);
  const names = (stableIn(policy.status)?.sources ?? [])
    .filter(({ kind }) => kind === 'Secret')
    .filter((it) => !earlier?.some(({ name, digest }) => name === it.name && digest === it.digest))
    .map(({ name }) => name);
  if (earlier === undefined || names.length === 0) return null;
  return `Secret ${names.join(', ')} keeps its present value, because an undo restores no Secret`;
}

/** The planner's view, as far as the status tells. No check of an action reads the pods. */
function viewOfStatus(policy: ReloadPolicy, reloads: readonly Reload[]): View {
  const { spec, status = {} } = policy;
  const { sourceRevision, stableRevision, reasons = [] } = status;
  const textOf = (code: string) => reasons.find(({ reason }) => reason === code)?.text;
  const revoked = [...keptRevisions(policy, reloads)].map(([revision, sources]) => {
    const versions = listRevoked(status).filter((version) =>
      sources.some((it) => isRevoked([version], it)),
    );
    return [revision, versions] as const;
  });
  const stored = progressOf(status) ?? INITIAL_PROGRESS;
  // The view has no workloads, so their digest stands for the pod specs that are serving.
  const earlier = stored.earlier.map((it) =>
    it.specs === stored.stableSpecs ? { ...it, specs: digestSpecs([]) } : it,
  );
  const progress = { ...stored, earlier };
  const situation: Situation = {
    policy: toPlannerPolicy(spec),
    source: findSourceFault(progress.reasons) ?? {
      kind: 'present',
      revision: sourceRevision ?? stableRevision ?? '',
    },
    progress,
    now: Date.now(),
    freeze: textOf('Frozen') ?? null,
    broughtBack: textOf('BringsBackUndone'),
    revoked: new Map(revoked),
    window: { open: true, changesAt: null },
    driver: 'reload',
    leaderSince: 0,
    edited: null,
    actions: null,
    turn: null,
    measured: null,
    bootable: null,
    pods: [],
    requests: [],
    removed: [],
    kept: [],
    budgets: [],
    workloads: [],
  };
  return viewOf(situation, progress);
}

function findSourceFault(reasons: readonly Reason[]): Situation['source'] | undefined {
  for (const it of reasons) {
    const reason = SOURCE_FAULTS.find((code) => code === it.reason);
    if (reason !== undefined)
      return { kind: 'blocked', reason, message: 'text' in it ? it.text : '' };
  }
  return undefined;
}
