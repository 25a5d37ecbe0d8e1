/** Converts the selected pods for the planner, and decides whether they reload or are replaced. */

import { type RestartOn, signalTarget } from '../../crds/handles/handle.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isGenerated, ownedBy } from '../../lib/inject/claim.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import {
  findSource,
  pathOfSource,
  type RevisionContent,
  type SourceContent,
} from '../../lib/sources/content.ts';
import type { Reading } from '../../lib/sources/read.ts';
import { isPin, pinnedName, withoutDigest } from '../../lib/sources/revisions.ts';
import { keyOfSource } from '../../lib/sources/source-cache.ts';
import { withMissingKeys } from './missing-keys.ts';
import { isOnlyPinned } from './observe-deliveries.ts';
import { newestTemplates, templateOfPod, type Workloads } from './observe-workloads.ts';
import {
  departedPods,
  leavingPod,
  type PodInput,
  podOfRelease,
  reloadedPod,
  restartingPod,
  systemPod,
  withOwner,
} from './restarting-pods.ts';
import {
  addressesIn,
  budgetsOver,
  isTargetPod,
  type Naming,
  sidecarPod,
  topologyOf,
  isAlive,
} from './selected-pods.ts';
import { isQuarantined } from '../../lib/model/progress.ts';
import type {
  Millis,
  Progress,
  Revision,
  Situation,
  TargetPod,
} from '../../lib/model/situation.ts';
import type { ObserveContext } from './observe-context.ts';
import { isReleased } from '../plan/releases/release-records.ts';
import { replacesNow } from '../plan/drivers/choose-driver.ts';

type ReconcileInput = {
  readonly policy: ReloadPolicy;
  readonly progress: Progress | null;
  readonly workloads: Workloads;
  readonly reading: Reading;
  readonly contents: readonly RevisionContent[];
  /** An older policy manages the same pods. */
  readonly hasConflict: boolean;
  readonly isHeldByPreflight: boolean;
  readonly now: Millis;
};

/** Pods get a revision in one of three ways: their sidecar reloads the app, they are replaced, or they leave the policy by being replaced. */
export function observePods(reconcileInput: ReconcileInput, context: ObserveContext) {
  const { policy, progress, workloads, reading, contents, hasConflict } = reconcileInput;
  const { namespace } = policy.metadata;
  const { restart, restartOn } = policy.spec.handle;
  const { selected } = workloads;
  const pods = hasConflict ? [] : withMissingKeys(selected.filter(isTargetPod), contents);
  const addresses = addressesIn(pods, policy);
  // A new leader does not read failed revisions. It knows their pods by the name that the sidecar was told.
  const failed = progress?.quarantined
    .map(({ revision }) => revision)
    .filter((name) => !contents.some((it) => it.name === name));
  const revisionNameOf: Naming = ({ content, revision }) =>
    contents.find((it) => it.content === content)?.name ??
    failed?.find((name) => name === revision);
  const reportOf = (pod: Pod) => context.link.report(addresses.get(pod.uid) ?? '');
  const runningOf = (pod: Pod) => {
    const running = reportOf(pod)?.running;
    return running ? (revisionNameOf(running) ?? 'other') : undefined;
  };

  const isOurs = ownedBy(policy);
  const isLeaving =
    policy.spec.mode === 'Leave' &&
    (!pods.some(isOurs) || mayLeave(reading, progress) || mustLeaveNow(reconcileInput, context));
  const running = pods.flatMap((pod) => runningOf(pod) ?? []);
  // With `restartOn`, pods reload for most edits, and are replaced only if a key that the app reads at startup differs.
  const needsReplacement = (revisions: readonly string[]) =>
    restartOn !== undefined &&
    isReplacedNow(restartOn, {
      contents: isGenerated(policy) ? withCommonSources(contents) : contents,
      progress,
      selected,
      running: revisions,
    });
  const hasOldPin = (pod: Pod) =>
    isGenerated(policy) && restartOn !== undefined && isOnlyPinned(pod);
  const isReplacing = pods.some(hasOldPin) || needsReplacement(running);
  const readsLive = (pod: Pod) =>
    isGenerated(policy) && restart === undefined && !pod.managed && pod.slot === undefined;
  const isReplacingNext =
    !isReplacing &&
    reading.kind === 'present' &&
    needsReplacement([...running, reading.revision.name]);
  const isObserving = policy.spec.mode === 'Observe';
  const usesReplacement = isObserving || isLeaving || restart !== undefined || isReplacing;

  const input = buildPodInput(reconcileInput, context);
  const signalledContainer = signalTarget(policy.spec.handle)?.container;
  /** The first case that fits decides: observed, in a system namespace, leaving, replaced, part of a release, or else reloaded. */
  const convertPod = (pod: Pod): TargetPod => {
    // Pods need no label to be observed.
    if (isObserving) return { ...restartingPod(pod, input), managed: true };
    if (usesReplacement && ['kube-system', context.namespace].includes(namespace))
      return systemPod(pod, input);
    if (isLeaving) return leavingPod(pod, isOurs(pod), input);
    if (hasOldPin(pod)) return restartingPod(pod, input);
    const hasSidecar = addresses.has(pod.uid);
    const reloaded = () => ({
      hasSidecar,
      running: runningOf(pod),
      startedAt: progress?.startedAt ?? null,
    });
    if (isReplacing) return reloadedPod(pod, reloaded(), input);
    if (usesReplacement) return restartingPod(pod, input);
    if (isReleased(progress, templateOfPod(pod))) return podOfRelease(pod, reloaded(), input);
    return sidecarPod(
      pod,
      hasSidecar,
      reportOf(pod),
      input.topologyOf(pod),
      revisionNameOf,
      signalledContainer,
    );
  };
  return {
    /** The link address of the policy's sidecar, by pod uid. */
    addresses,
    /** The policy has `restartOn`, and this rollout replaces its pods. */
    isReplacing,
    situation: {
      pods: pods.map((pod) => {
        const converted = withOwner(convertPod(pod), pod);
        return readsLive(pod) ? { ...converted, readsLive: true } : converted;
      }),
      departed: hasConflict ? [] : departedPods(selected, runningOf, input),
      budgets: usesReplacement ? budgetsOver(pods, context.budgets.list(namespace)) : [],
      driver: usesReplacement ? 'replace' : 'reload',
      workloads: hasConflict ? [] : workloads.owners,
      ...(isReplacingNext && { isReplacingNext }),
      ...(isLeaving && { isLeaving }),
      ...describeLabel(input),
      ...(isObserving && { isObserving }),
    } satisfies Partial<Situation>,
  };
}

/**
 * Without its label, the namespace gets no pins, so a pending edit cannot roll out. The pods get
 * that edit by leaving, unless it was refused.
 */
function mustLeaveNow(
  { policy, progress, reading, isHeldByPreflight }: ReconcileInput,
  context: Pick<ObserveContext, 'isLabelled'>,
): boolean {
  const awaitsDecision = progress?.failed != null && progress.candidate !== progress.stable;
  const isLiveUnusable =
    reading.kind !== 'present' ||
    (progress !== null && isQuarantined(progress, reading.revision.name));
  const isRefused = isHeldByPreflight || awaitsDecision || isLiveUnusable;
  return !context.isLabelled(policy.metadata.namespace) && !isRefused;
}

function describeLabel(input: PodInput): Pick<Situation, 'isGenerated' | 'harm'> {
  return {
    ...(input.isGenerated && { isGenerated: true }),
    ...(input.harm && { harm: input.harm }),
  };
}

/** Collects what the conversion of every pod needs. */
function buildPodInput(
  { policy, progress, workloads, reading, contents, now }: ReconcileInput,
  context: ObserveContext,
): PodInput {
  const { uid, namespace } = policy.metadata;
  const { templates, workloadOf } = workloads;
  const spreadKeys = [...new Set(policy.spec.waves.flatMap(({ spread }) => spread ?? []))];
  const newest = newestTemplates(templates);
  const isLiveStable = progress?.candidate == null && reading.kind === 'present';
  return {
    contents,
    isLabelled: context.isLabelled(namespace),
    stable: progress?.stable ?? (isLiveStable ? reading.revision.name : null),
    editedAt: reading.kind === 'present' ? reading.editedAt : new Map(),
    workloadOf,
    newestTemplateOf: (owner) => newest.get(owner)?.name,
    topologyOf: (pod) => topologyOf(pod, spreadKeys, context.nodes.get),
    harm: workloads.deliveries?.harm ?? null,
    isGenerated: isGenerated(policy),
    unreplaced: context.cache.unreplaced.get(uid) ?? new Map<string, string>(),
    now,
  };
}

/** Pods that leave read the live objects, so the live objects have to equal stable. */
function mayLeave(reading: Reading, progress: Progress | null): boolean {
  if (reading.kind !== 'present' || progress?.stable !== reading.revision.name) return false;
  return progress.candidate === null || progress.startedBy?.kind === 'Leave';
}

/** A source that joins or leaves a generated policy is not an edit, and must replace no pod. */
function withCommonSources(contents: readonly RevisionContent[]): readonly RevisionContent[] {
  const isInAll = (source: SourceContent) => contents.every((it) => findSource(it.sources, source));
  return contents.map((it) => ({ ...it, sources: it.sources.filter(isInAll) }));
}

type RestartInput = {
  readonly contents: readonly RevisionContent[];
  readonly progress: Progress | null;
  readonly selected: readonly Pod[];
  /** The revisions that pods run. */
  readonly running: readonly Revision[];
};

/** For `handle.restartOn`: true if pods are replaced now, false if they reload. */
export function isReplacedNow(
  restartOn: RestartOn,
  { contents, progress, selected, running }: RestartInput,
): boolean {
  const startupKeysOf = startReader(restartOn, selected);
  return replacesNow({
    startOf: (revision) => {
      const content = contents.find(({ name }) => name === revision);
      return content && startupKeysOf(content);
    },
    progress,
    running,
    hasDetached: selected.some((pod) => pod.isDetached && isAlive(pod)),
  });
}

/** Returns a function that reduces a revision's startup keys to one comparable value. The value has digests of Secrets, so it must never be shown. */
export function startReader(
  { keys = [], variables, sources: wholeSources = [] }: RestartOn,
  pods: readonly Pod[],
): (content: RevisionContent) => string {
  const patterns = keys.map(compilePattern);
  const variablesOf = createVariableTest(variables ? pods : []);
  return ({ sources, files }) => {
    const filesOf = Map.groupBy(files, ({ source }) => source);
    const startupFiles = sources.flatMap((source) => {
      const isVariable = variablesOf(source);
      const sourceFiles = filesOf.get(pathOfSource(source)) ?? [];
      if (wholeSources.includes(keyOfSource(source))) return sourceFiles;
      return sourceFiles.filter(
        ({ key }) => patterns.some((matchesKey) => matchesKey(key)) || isVariable(key),
      );
    });
    return startupFiles
      .map(({ source, key, sha256 }) => `${source}/${key} ${sha256}`)
      .toSorted()
      .join('\n');
  };
}

type KeyTest = (key: string) => boolean;

/** Returns a test for the keys of a source that pods use as environment variables. It uses sets, because there may be thousands of variables and keys. */
function createVariableTest(pods: readonly Pod[]): (source: SourceContent) => KeyTest {
  const keysOf = new Map<string, Set<string>>();
  const add = (object: string, key: string) =>
    keysOf.set(object, (keysOf.get(object) ?? new Set()).add(key));
  // Pods of one workload share one list.
  for (const variable of new Set([...new Set(pods.map((pod) => pod.variables ?? []))].flat())) {
    const [kind = '', object = '', key = ''] = variable.split('/');
    add(`${kind}/${object}`, key);
    // A pinned pod refers to a copy, so the copy's prefix is indexed too. No source's name can equal such a prefix.
    if (isPin(object)) add(`${kind}/${withoutDigest(object)}`, key);
  }
  return ({ kind, name }) => {
    const keySets = [name, withoutDigest(pinnedName(name, null))].flatMap(
      (object) => keysOf.get(`${kind}/${object}`) ?? [],
    );
    return (key) => keySets.some((usedKeys) => usedKeys.has('*') || usedKeys.has(key));
  };
}

/** Compiles a pattern with at most one `*`, such as `listen.*`. */
function compilePattern(pattern: string): KeyTest {
  const [before = '', after] = pattern.split('*');
  if (after === undefined) return (key) => key === pattern;
  return (key) =>
    key.length >= before.length + after.length && key.startsWith(before) && key.endsWith(after);
}
