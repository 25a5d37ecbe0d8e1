/**
 * Renders the output of `kubectl reload plan`: the diff, the waves, anything that would delay the
 * rollout, and the gates.
 */

import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOfPolicy } from '../../crds/source.ts';
import type { PolicyDelivery } from '../../lib/delivery/policy-deliveries.ts';
import { type Delivery, sayDeliveryReason } from '../../lib/model/delivery.ts';
import type { SourceKey } from '../../lib/model/file-names.ts';
import type { Millis } from '../../lib/model/situation.ts';
import { formatTime } from '../../lib/model/words.ts';
import { toPlannerPolicy, windowOf } from '../../lib/policy/planned-policy.ts';
import { matchesRestartOn } from '../../lib/sources/key-patterns.ts';
import { allowedUnavailable, countReached } from '../../operator/plan/pods/index.ts';
import { listAutoArrivals, nameKey } from '../cluster/reads.ts';
import { estimateRollout } from '../show/estimate.ts';
import { formatDuration, joinLines, renderTable } from '../show/screen.ts';

/** All that `renderPlan` prints. */
export type PlanFacts = {
  readonly policy: ReloadPolicy;
  readonly deliveries: readonly PolicyDelivery[];
  /** The message of the freeze, or null if the namespace is not frozen. */
  readonly freeze: string | null;
  /** The quarantine message of this content, or null if the content is not in quarantine. */
  readonly quarantineMessage: string | null;
  /** True if this content is rolling out already. */
  readonly isCandidate: boolean;
  /** The name of an older policy that has some of the pods, or null. */
  readonly olderPolicy: string | null;
  readonly now: Millis;
  /** The diff of the policy's spec. Null if the policy is not in the cluster yet. */
  readonly specDiff: string | null;
  readonly pods: {
    readonly total: number;
    readonly managed: number;
  };
  /** The diff of the sources against stable. */
  readonly sourceDiff: string;
  readonly changedKeys: readonly SourceKey[];
  /** The error for each source that the user may not read. */
  readonly forbiddenSources: ReadonlyMap<string, string>;
  /** The policy's rollouts, oldest first. */
  readonly reloads: readonly Reload[];
};

const EXTENDED_BAKE =
  'A bake is extended until the readiness probes of reloaded pods have had time to fail.';

const WITHOUT_WAVES: Partial<Record<Delivery, string>> = {
  Live: 'Its edits get no waves and no checks.',
  NextStart: 'Running pods do not get its edits.',
};

export function renderPlan(facts: PlanFacts): string {
  const { deliveries, specDiff } = facts;
  const exceptions = deliveries.flatMap(({ source, delivery, reason }) => {
    const effect = WITHOUT_WAVES[delivery];
    const why = reason === null ? 'the policy says so' : sayDeliveryReason(reason);
    return effect === undefined ? [] : `${source} is ${delivery}, because ${why}. ${effect}\n`;
  });
  const isAllLive =
    deliveries.length > 0 && deliveries.every(({ delivery }) => delivery === 'Live');
  const rollout = isAllLive ? (specDiff ?? '') : renderRollout(facts);
  return [rollout, exceptions.join('')].filter((it) => it !== '').join('\n');
}

/** The planner's own functions compute the sizes of the waves. */
function renderRollout(facts: PlanFacts): string {
  const { policy, specDiff, pods, sourceDiff, forbiddenSources, reloads } = facts;
  const { name } = policy.metadata;
  const hasNoSourceChange = sourceDiff === '' && forbiddenSources.size === 0 && specDiff !== null;
  const noChangeMessage =
    sourcesOfPolicy(policy).length === 0
      ? `${name}: its sources are not known yet: the operator finds them in the pods\n`
      : `${name}: nothing would be rolled out: the sources match the stable revision\n`;
  if (hasNoSourceChange && specDiff === '') return noChangeMessage;
  const { waves, maxUnavailable, gates } = toPlannerPolicy(policy.spec);
  const rows = waves.map(({ upTo, bakeMs, minBakeMs = bakeMs, approval }, i) =>
    [
      i + 1,
      upTo,
      countReached(upTo, pods.managed),
      `${minBakeMs < bakeMs ? 'up to ' : ''}${formatDuration(bakeMs)}`,
      approval ? 'Required' : '',
    ].map(String),
  );
  const maxUnavailableLine = `At most ${allowedUnavailable(maxUnavailable, pods.managed)} of ${pods.managed} pods are unavailable at once.`;
  const gateNames = ['readiness', ...gates.map((gate) => gate.name)];
  const { ms, message: duration } = estimateRollout(waves, reloads, pods.managed || undefined);
  const paragraphs = [
    specDiff ??
      `${name} is not in the cluster yet: pods that already have these files are adopted, and the others are updated as follows:\n`,
    specDiff === null ? '' : sourceDiff,
    hasNoSourceChange ? `${noChangeMessage}The next edit would roll out as follows:\n` : '',
    [...forbiddenSources]
      .map(([source, message]) => `Whether ${source} changed is not known: ${message}\n`)
      .join(''),
    policy.spec.handle.restartOn?.auto ? joinLines(describeAuto(facts)) : '',
    renderTable(['WAVE', 'UP TO', 'PODS', 'BAKE', 'APPROVAL'], rows),
    joinLines([
      ...describeUnmanaged(pods),
      ...(pods.managed === 0 ? [] : [maxUnavailableLine]),
      duration,
      ...(policy.spec.handle.restart ? [] : [EXTENDED_BAKE]),
      ...describeHolds(facts, ms),
    ]),
    `Gates, in each bake: ${gateNames.join(', ')}\n`,
  ];
  return paragraphs.filter((it) => it !== '').join('\n');
}

/** Only the canary can tell what the app reads today, so the last time is no promise. */
function describeAuto({ policy, deliveries, changedKeys }: PlanFacts): readonly string[] {
  const restartKey = changedKeys.find(
    (it) =>
      matchesRestartOn(policy.spec.handle.restartOn, it) ||
      deliveries.some(
        ({ source, delivery }) => delivery === 'Restart' && source === `${it.kind}/${it.name}`,
      ),
  );
  if (restartKey !== undefined)
    return [`The pods would be replaced, because ${nameKey(restartKey)} needs a restart.`];
  const changed = new Set(changedKeys.map(nameKey));
  return [
    'With Auto, the pods reload if the canary reads the edit. Otherwise they are replaced.',
    'If nothing else shows that the files are valid, one pod is replaced for that.',
    ...listAutoArrivals(policy)
      .filter((it) => changed.has(nameKey(it)))
      .map((it) => `The last edit of ${nameKey(it)}: ${it.how}.`),
  ];
}

function describeUnmanaged({ total, managed }: PlanFacts['pods']): readonly string[] {
  if (total === 0) return ['No pod is selected now.'];
  const unmanaged = total - managed;
  if (unmanaged === 0) return [];
  const verb = unmanaged === 1 ? 'is' : 'are';
  return [`${unmanaged} of ${total} pods ${verb} not protected: edits reach them without waves.`];
}

/**
 * One sentence for each thing that would delay the rollout. `durationMs` is the rollout's estimated
 * duration.
 */
function describeHolds(
  { policy, freeze, quarantineMessage, isCandidate, olderPolicy, now }: PlanFacts,
  durationMs: Millis,
): readonly string[] {
  const { metadata, spec, status } = policy;
  return [
    olderPolicy !== null &&
      `It would send nothing: ${olderPolicy} is older and has some of these pods. Make their selectors exclude each other.`,
    quarantineMessage !== null &&
      `It was refused before: ${quarantineMessage}. It gets a new canary only if the sources have had other content since.`,
    spec.paused && 'It would wait: the policy is paused.',
    freeze !== null && `It would wait: ${freeze}.`,
    Boolean(status?.candidateRevision) &&
      describeOpenRollout(`${metadata.name}-${status?.rollout}`, isCandidate, spec.onNewRevision),
    ...describeWindows(spec.windows, now, durationMs),
  ].filter((sentence) => typeof sentence === 'string');
}

function describeOpenRollout(
  rollout: string,
  isCandidate: boolean,
  onNewRevision: ReloadPolicy['spec']['onNewRevision'],
): string {
  if (isCandidate) return `${rollout} is already rolling it out.`;
  return `${rollout} is under way: ${onNewRevision === 'Finish' ? 'it would end first' : 'it would be superseded'}.`;
}

function describeWindows(
  specs: ReloadPolicy['spec']['windows'],
  now: Millis,
  durationMs: Millis,
): readonly string[] {
  if (!specs) return [];
  const windows = windowOf(specs, now);
  if ('mistake' in windows) return [`It would wait: ${windows.mistake}.`];
  const { open, changesAt } = windows;
  if (changesAt === null) return [];
  if (!open) return [`It would wait for the next window at ${formatTime(changesAt)}.`];
  const following = windowOf(specs, changesAt);
  const next =
    following.open || following.changesAt === null
      ? ''
      : `; the next one opens at ${formatTime(following.changesAt)}`;
  const overrunNote =
    now + durationMs > changesAt
      ? ' It would not finish by then, and would continue in the next one.'
      : '';
  return [`Its window is open until ${formatTime(changesAt)}${next}.${overrunNote}`];
}
