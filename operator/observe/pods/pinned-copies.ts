/**
 * Looks at the copies that pods are pinned to. A pod may keep a copy that no revision in use has:
 * - A key that the pod does not read was edited since, so the pod was not replaced.
 * - The source has become Live, or the policy only observes, and we do not replace the pod. That
 *   pin is "left over".
 */

import { hash } from 'node:crypto';
import { parseSourceKey, sourcesOf } from '../../../crds/source.ts';
import { hasLeft, isGenerated } from '../../../lib/inject/claim.ts';
import { needsSidecar } from '../../../lib/model/delivery.ts';
import type { Uid } from '../../../lib/model/situation.ts';
import { policiesIn } from '../../../lib/policy/read-policy.ts';
import {
  pathOfSource,
  type RevisionContent,
  type SourceContent,
} from '../../../lib/sources/content.ts';
import { sourceFor } from '../../../lib/sources/names.ts';
import {
  digestIn,
  indexReferences,
  isPin,
  pinnedName,
  pinPrefixOf,
  withoutDigest,
} from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { selects } from '../../../lib/workloads/selector.ts';
import type { ObserveContext } from '../observe-context.ts';
import type { Listed } from '../sources/observe-sources.ts';
import { isOnlyPinned } from '../workloads/observe-deliveries.ts';
import { newestTemplates } from '../workloads/observe-workloads.ts';
import { isAlive } from './selected-pods.ts';
import { createKeyTest } from './startup-keys.ts';

/** The digest of each key's value. They are not keyed, so they must never be shown. */
type KeyDigests = ReadonlyMap<string, string>;

export type PinnedCopies = {
  /** Whether a copy has the same values as `source` in these keys. False if the copy is gone. */
  readonly readsSame: (keysRead: readonly string[], copy: string, source: SourceContent) => boolean;
  /** The pods that we may not replace, and whose pins keep edits from them. */
  readonly leftoverPins: ReadonlySet<Uid>;
  /** Those of them that are in trouble, and whose copy differs from its live source. */
  readonly lackingLiveEdit: ReadonlySet<Uid>;
  /** With `mode: Observe`: the pods that still have a pin or a sidecar, and so get no edit. */
  readonly pinnedInObserve: ReadonlySet<Uid>;
};

const CACHE_MS = 600_000;

export async function observePinnedCopies(
  listed: Listed,
  contents: readonly RevisionContent[],
  context: ObserveContext,
): Promise<PinnedCopies> {
  const leftovers = findLeftovers(listed, context);
  return {
    readsSame: createKeyComparison(contents, await loadOlderCopies(listed, contents, context)),
    leftoverPins: new Set(leftovers.map(({ uid }) => uid)),
    lackingLiveEdit: await findLackingLiveEdit(listed, leftovers, context),
    pinnedInObserve: findPinnedInObserve(listed, context),
  };
}

/** Such as `ConfigMap/web-0123456789abcdef`. */
export function copyOf({ kind, name, digest }: SourceContent): string {
  return `${kind}/${pinnedName(name, digest)}`;
}

/** `olderCopies` has the copies that are in none of the `contents`. */
function createKeyComparison(
  contents: readonly RevisionContent[],
  olderCopies: ReadonlyMap<string, KeyDigests>,
): PinnedCopies['readsSame'] {
  const digests = new Map(olderCopies);
  const findDigests = (copy: string) => {
    if (digests.has(copy)) return digests.get(copy);
    for (const { sources, files } of contents) {
      const source = sources.find((it) => copyOf(it) === copy);
      if (source === undefined) continue;
      const own = files.filter((it) => it.source === pathOfSource(source));
      return digests.set(copy, new Map(own.map(({ key, sha256 }) => [key, sha256]))).get(copy);
    }
    return undefined;
  };
  // The pods of a workload read the same keys, so one answer serves them all.
  const answers = new Map<string, boolean>();
  return (keysRead, copy, source) => {
    const question = `${copy} ${copyOf(source)} ${keysRead.join()}`;
    const known = answers.get(question);
    if (known !== undefined) return known;
    const [before, after] = [findDigests(copy), findDigests(copyOf(source))];
    if (before === undefined || after === undefined) return false;
    const isRead = createKeyTest([keysRead])(source);
    const keys = [...before.keys(), ...after.keys()].filter(isRead);
    const isSame = keys.every((key) => before.get(key) === after.get(key));
    answers.set(question, isSame);
    return isSame;
  };
}

/** Only a pod that reads some keys of a source can fit a revision that has another copy. */
async function loadOlderCopies(
  { policy, workloads, sources }: Listed,
  contents: readonly RevisionContent[],
  { revisions, cache, sees, now }: ObserveContext,
): Promise<ReadonlyMap<string, KeyDigests>> {
  const { namespace } = policy.metadata;
  // Pods of one workload share one list.
  const lists = new Set<readonly string[]>();
  for (const { keysRead, slot, refersTo = [] } of workloads.selected)
    if (keysRead !== undefined && slot !== undefined) lists.add(refersTo);
  const { pinsOf } = indexReferences([...new Set([...lists].flat())]);
  const inUse = new Set(contents.flatMap((it) => it.sources.map(copyOf)));
  const copies = new Map<string, KeyDigests>();
  for (const { kind, name } of sources) {
    if (kind === 'Secret' && !sees.secrets(namespace)) continue;
    for (const pin of pinsOf({ kind, name }).filter((it) => !inUse.has(it))) {
      const cacheKey = `${namespace}/${pin}`;
      let digests = cache.copyKeys.get(cacheKey);
      if (digests === undefined) {
        const copy = await revisions.loadPin(namespace, { kind, name, digest: digestIn(pin) });
        if (copy === null) continue;
        digests = new Map(copy.files.map(({ key, bytes }) => [key, hash('sha256', bytes)]));
      }
      cache.copyKeys.set(cacheKey, digests, now() + CACHE_MS);
      copies.set(pin, digests);
    }
  }
  return copies;
}

function findLeftovers(listed: Listed, context: ObserveContext): readonly Pod[] {
  const cutOff = withoutOtherPolicy(findCutOffFromLive(listed), listed, context);
  return [...new Set([...cutOff, ...findUnreplaceable(listed)])];
}

/** The pods that still read a source through us, although its edits start no rollout any more. */
function findCutOffFromLive(listed: Listed): readonly Pod[] {
  const live = listLiveSources(listed).map(parseSourceKey);
  if (live.length === 0) return [];
  const managed = listed.workloads.selected.filter(isManaged);
  // Pods of one workload share one list.
  return [...Map.groupBy(managed, ({ refersTo }) => refersTo)].flatMap(([refersTo = [], pods]) => {
    const { pinsOf, hasStable } = indexReferences(refersTo);
    if (live.some((it) => pinsOf(it).length > 0)) return pods;
    return live.some(hasStable) ? pods.filter((pod) => pod.managed) : [];
  });
}

/** If we have made a source Live, the cause Unpin replaces its pods. So it is not listed. */
function listLiveSources({ policy, workloads, sources, names }: Listed): readonly string[] {
  const { deliveries, templates } = workloads;
  if (isGenerated(policy))
    return (deliveries?.sources ?? [])
      .filter(({ delivery, reason }) => delivery === 'Live' && reason !== 'KeepsChanging')
      .map(({ source }) => sourceFor(names, source));
  const followed = new Set(sources.map(keyOfSource));
  const used = [...newestTemplates(templates).values()]
    .flatMap(({ usages = {} }) => Object.keys(usages))
    .map((object) => sourceFor(names, object));
  return used.filter((source) => !followed.has(source));
}

function findPinnedInObserve(listed: Listed, context: ObserveContext): ReadonlySet<Uid> {
  const { policy, workloads } = listed;
  const pods = policy.spec.mode === 'Observe' ? workloads.selected.filter(isManaged) : [];
  return new Set(withoutOtherPolicy(pods, listed, context).map(({ uid }) => uid));
}

function isManaged(pod: Pod): boolean {
  return isAlive(pod) && (pod.slot !== undefined || pod.managed);
}

/** Another policy of the same pods may have given them the pin, and delivers their edits. */
function withoutOtherPolicy(
  pods: readonly Pod[],
  { policy: { metadata } }: Listed,
  { policies }: ObserveContext,
): readonly Pod[] {
  if (pods.length === 0) return pods;
  const others = policiesIn(policies.list(metadata.namespace)).filter(
    (it) => it.metadata.uid !== metadata.uid && it.spec.mode !== 'Observe' && !hasLeft(it),
  );
  return pods.filter((pod) => !others.some(({ spec }) => selects(spec.targets, pod)));
}

/** Where pods may be replaced, the next rollout removes such pins. */
function findUnreplaceable({ policy, workloads }: Listed): readonly Pod[] {
  const { deliveries, selected, templates } = workloads;
  if (deliveries?.harm == null) return [];
  const usesSidecar = deliveries.sources.some(needsSidecar);
  const followed = new Set(sourcesOf(policy.spec.sources).map(pinPrefixOf));
  // The name of a user's own object may end in 16 hex digits, too.
  const inTemplates = new Set(templates.flatMap(({ usages = {} }) => Object.keys(usages)));
  const hasUnfollowedCopy = ({ refersTo = [] }: Pod) =>
    refersTo.some((it) => isPin(it) && !followed.has(withoutDigest(it)) && !inTemplates.has(it));
  return selected
    .filter((pod) => pod.slot !== undefined && isAlive(pod))
    .filter((pod) => hasUnfollowedCopy(pod) || (usesSidecar && isOnlyPinned(pod)));
}

/** We do not watch Live sources, so they are read only while such a pod is in trouble. */
async function findLackingLiveEdit(
  { policy, workloads, names }: Listed,
  leftovers: readonly Pod[],
  { revisions, sees }: ObserveContext,
): Promise<ReadonlySet<Uid>> {
  const { namespace } = policy.metadata;
  const troubled = leftovers.filter(({ trouble }) => trouble !== undefined);
  const lacking = new Set<Uid>();
  for (const { source, delivery } of workloads.deliveries?.sources ?? []) {
    const object = parseSourceKey(source);
    const isReadable = object.kind !== 'Secret' || sees.secrets(namespace);
    if (delivery !== 'Live' || !isReadable) continue;
    const listPins = ({ refersTo = [] }: Pod) =>
      indexReferences(refersTo).pinsOf(parseSourceKey(sourceFor(names, source)));
    const pinned = troubled.filter((pod) => listPins(pod).length > 0);
    if (pinned.length === 0) continue;
    const live = await revisions.digestLive(namespace, object);
    // Without the source, a successor could not start.
    if (live === null) continue;
    for (const pod of pinned)
      if (listPins(pod).some((pin) => digestIn(pin) !== live)) lacking.add(pod.uid);
  }
  return lacking;
}
