/**
 * The steps of observe.ts that concern a policy's sources (ConfigMaps and Secrets). `withSources` lists them before they are read.
 * Most other exports judge the `Reading`, which is their content. Sources are "held" if a problem keeps that content from rolling out.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { entriesOf, type Source as SourceSpec, SOURCES_MAX, sourcesOf, sourcesOfPolicy } from '../../crds/source.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import type { Template } from '../../lib/kube/workloads.ts';
import type { Context } from '../runtime/context.ts';
import type { SourceFault } from '../plan/reasons.ts';
import type { Progress, Source } from '../plan/situation.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { compareWithStable, findUndoneChange } from '../../lib/preflight/content-faults.ts';
import type { RevisionContent } from '../../lib/sources/content.ts';
import { type Names, sourceFor } from '../../lib/sources/names.ts';
import type { Reading } from '../../lib/sources/read.ts';
import { newestTemplates } from './observe-workloads.ts';
import { reloadedIn, sourcesOfYounger } from './other-policies.ts';
import { selectedPods, withOtherWorkloads } from './selected-pods.ts';
import { stableIn } from '../../crds/reload-policy-status.ts';

type Held = Source & { readonly kind: 'held' };

/** Returns a held source, or null if `message` is null. */
export function heldBy(reason: SourceFault, message: string | null): Held | null {
  return message === null ? null : { kind: 'held', reason, message };
}

/** `found`: the objects that the pods refer to, or null if the policy names its sources. `tooManyMessage`: a message if there are too many, or null. */
type WithSources = { readonly policy: ReloadPolicy; readonly found: ReadonlySet<string> | null; readonly tooManyMessage: string | null };

/** Returns the policy with all sources that it rolls out in `spec.sources`. Only a policy that replaces pods gets another list. */
export async function withSources(
  policy: ReloadPolicy,
  templates: readonly Template[],
  names: Names,
  context: Context,
): Promise<WithSources> {
  const { metadata, spec } = policy;
  const withSourceList = (list: readonly SourceSpec[]) => ({ ...policy, spec: { ...spec, sources: entriesOf(list) } });
  if (spec.handle.restart === undefined) return { policy, found: null, tooManyMessage: null };
  // The policy names its sources. It takes over those of younger policies for the same pods, and drops those with `live: true`.
  if (spec.sources.length > 0) {
    const own = sourcesOf(spec.sources);
    const younger = await sourcesOfYounger(policy, selectedPods(policy, context.pods.list(metadata.namespace)), context);
    // A younger policy's mistake must not hold this policy. So its sources are optional, and Secrets that the operator may not read are left out.
    const readable = younger.filter(({ kind }) => kind !== 'Secret' || context.sees.secrets(metadata.namespace));
    const all = new Map([...readable.map((it) => ({ ...it, optional: true })), ...own].map((it) => [`${it.kind}/${it.name}`, it]));
    const followed = (all.size <= SOURCES_MAX ? [...all.values()] : own).filter(({ live }) => live !== true);
    const isUnchanged = followed.length === own.length && followed.every((it) => own.includes(it));
    return { policy: isUnchanged ? policy : withSourceList(followed), found: null, tooManyMessage: null };
  }
  // The policy names no sources, so they are discovered in its pods.
  const { pods: selected } = await withOtherWorkloads(selectedPods(policy, context.pods.list(metadata.namespace)), context.scales);
  const pods = selected.filter(({ phase, owner }) => phase !== 'ended' && owner !== null);
  const newPodReferences = new Set(context.slots.expected(metadata.uid));
  const found = collectReferences(pods, newPodReferences);
  const tooManySources = (count: string): WithSources => ({
    // The policy keeps the sources that it had: the API server refuses a status with more.
    policy: withSourceList(sourcesOfPolicy(policy)),
    found,
    tooManyMessage: `its pods refer to ${count} ConfigMaps and Secrets, and a policy has at most ${SOURCES_MAX} sources: name those that matter in spec.sources, or make a policy for each app`,
  });
  if (found.size > MAX_REFERENCES) return tooManySources(`more than ${MAX_REFERENCES}`);
  const workloads = [...new Set(pods.map(({ owner }) => owner ?? ''))].flatMap(
    (owner) => context.workloadOf(metadata.namespace, owner) ?? [],
  );
  const workloadUids = new Set(workloads.flatMap(({ uid, controller }) => [uid, controller]).filter((it) => it !== undefined));
  const discovered = await context.discovery.sourcesFor(policy, pods, newPodReferences, workloadUids, names);
  const reloadedByOthers = await reloadedIn(pods, metadata.namespace, context);
  // A release may delete a source that only the old template uses. If that source were required, it would hold the release for ever.
  const inNewest = new Set(
    [...newestTemplates(templates).values()].flatMap(({ places = {} }) => Object.keys(places).map((it) => sourceFor(names, it))),
  );
  const sources = discovered
    .filter(({ kind, name }) => !reloadedByOthers.has(`${kind}/${name}`))
    .map((source) => (templates.length === 0 || inNewest.has(`${source.kind}/${source.name}`) ? source : { ...source, optional: true }));
  return sources.length <= SOURCES_MAX
    ? { policy: withSourceList(sources), found, tooManyMessage: null }
    : tooManySources(`${sources.length}`);
}

/** Renames the pods' references from objects to sources: kustomize's `ConfigMap/web-7c8d9bk4t2` becomes `ConfigMap/web`. */
export function withSourceNames(pods: readonly Pod[], names: Names): readonly Pod[] {
  if (Object.keys(names).length === 0) return pods;
  // A variable is written `ConfigMap/NAME/KEY`.
  const rename = (refs: readonly string[]) => refs.map((ref) => ref.replace(/^[^/]+\/[^/]+/, (object) => sourceFor(names, object)));
  return pods.map((pod) => ({
    ...pod,
    ...(pod.refersTo && { refersTo: rename(pod.refersTo) }),
    ...(pod.variables && { variables: rename(pod.variables) }),
  }));
}

/** Above this limit, the operator does not look for sources. The limit is high because each of 10,000 pods may have its own certificate. */
const MAX_REFERENCES = 20_000;

/** Collects the objects that the pods refer to. The search stops soon after MAX_REFERENCES. */
function collectReferences(pods: readonly Pod[], newPodReferences: ReadonlySet<string>): ReadonlySet<string> {
  const references = new Set(newPodReferences);
  for (const { refersTo = [] } of pods) {
    if (references.size > MAX_REFERENCES) break;
    for (const reference of refersTo) references.add(reference);
  }
  return references;
}

/** The reading for sources that were not read. It keeps the versions that the status has. */
export function skippedReading({ reason, message }: Held, { status }: ReloadPolicy): Reading {
  return { kind: 'held', reason, message, observed: status?.observedSources ?? [] };
}

/** The spec that the status describes: its `observedGeneration` and its `change`. */
export type Judged = { readonly generation: number; readonly change: string | undefined };

export function isNewChange({ spec, status }: ReloadPolicy): boolean {
  return spec.change !== undefined && spec.change !== status?.change;
}

/**
 * Argo CD, Flux and Helm trust a status whose observedGeneration is the policy's generation. Rollouts do not depend on this field.
 * So after a new `spec.change`, the old values stay while the sources cannot be read, or one is annotated with another change.
 */
export function judgedSpec(policy: ReloadPolicy, reading: Reading): Judged {
  const { metadata, spec, status } = policy;
  const sourcesLag = reading.kind === 'unknown' || (reading.kind === 'present' && reading.changes?.some((it) => it !== spec.change));
  return isNewChange(policy) && sourcesLag
    ? { generation: status?.observedGeneration ?? 0, change: status?.change }
    : { generation: metadata.generation ?? 0, change: spec.change };
}

/** Whether a source with `together: true` differs from stable. */
export function changesTogether({ spec, status }: ReloadPolicy, reading: Reading): boolean {
  const stable = stableIn(status);
  if (reading.kind !== 'present' || stable === undefined) return false;
  return sourcesOf(spec.sources).some(({ kind, name, together }) => {
    const [before, after] = [stable, reading.revision].map(({ sources }) => sources.find((it) => it.kind === kind && it.name === name));
    return together === true && (before?.digest ?? null) !== (after?.digest ?? null);
  });
}

export function sourceOf(reading: Reading, traits: Omit<Source & { readonly kind: 'present' }, 'kind' | 'revision'>): Source {
  switch (reading.kind) {
    case 'present':
      return { kind: 'present', revision: reading.revision.name, ...traits };
    case 'unknown':
      return { kind: 'unknown', message: reading.message };
    case 'held':
      return { kind: 'held', reason: reading.reason, message: reading.message };
  }
}

/** `isReleasing` skips the comparison with stable. It is true for a new pod template, which may need other keys, and also for a renewal. */
type Edit = {
  readonly policy: ReloadPolicy;
  readonly reading: Reading;
  readonly contents: readonly RevisionContent[];
  readonly pods: readonly Pod[];
  readonly isReleasing: boolean;
};

/** Holds an edit that preflight is checking or has rejected. Only a new edit is checked. A revision that is rolling out has passed, even if a newer operator would hold it. */
export function heldByPreflight({ policy, reading, contents, pods, isReleasing }: Edit, { checks }: Pick<Context, 'checks'>): Held | null {
  const { spec, status } = policy;
  const stable = contents.find(({ name }) => name === status?.stableRevision);
  const edit = reading.kind === 'present' && stable !== undefined && !isKnown(reading.revision.name, status) ? reading.revision : null;
  // Preflight has two parts. The comparison with stable comes first, and the other checks run only if it finds no fault.
  const comparisonFault = edit && stable && !isReleasing ? compareWithStable(stable.sources, edit.sources, spec.preflight) : null;
  const verdict = checks.verdictOn(policy, comparisonFault === null ? edit : null, pods);
  if (verdict.kind === 'running') return heldBy('PreflightRunning', 'preflight checks the edit before any pod gets it');
  return heldBy('PreflightFailed', comparisonFault ?? (verdict.kind === 'failed' ? verdict.message : null));
}

/** Names the keys or lines of a change that a person undid, if the live sources would bring that change back to the pods. */
export function findBroughtBack(progress: Progress | null, reading: Reading, contents: readonly RevisionContent[]): string | undefined {
  if (progress === null || reading.kind !== 'present' || reading.revision.name === progress.stable) return undefined;
  const live = reading.revision.sources;
  const podsGoTo = progress.startedBy?.kind === 'Undo' ? (progress.candidate ?? progress.stable) : progress.stable;
  // Renewed sources are left out: a new certificate is no part of the change.
  const sourcesIn = (revision: string | null) =>
    contents.find(({ name }) => name === revision)?.sources.filter(({ name }) => !live.some((it) => it.name === name && it.isRenewed));
  return progress.takenBack.flatMap(({ base, revision }) => {
    const [before, undone] = [sourcesIn(base), sourcesIn(revision)];
    if (before === undefined || undone === undefined || findUndoneChange(before, undone, sourcesIn(podsGoTo) ?? []) !== null) return [];
    return findUndoneChange(before, undone, live) ?? [];
  })[0];
}

function isKnown(revision: string, status: ReloadPolicy['status']): boolean {
  const { stableRevision, candidateRevision, quarantined = [] } = status ?? {};
  // What was stable before has passed preflight then.
  const known = [...quarantined, ...rememberedIn(status).earlier].map((it) => it.revision);
  return [stableRevision, candidateRevision, ...known].includes(revision);
}
