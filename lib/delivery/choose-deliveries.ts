/**
 * Chooses the delivery of each source, which is how an edit reaches the workload's pods:
 * - Restart: the pods are replaced.
 * - Watch: the sidecar swaps the files, and leaves it to the app to notice.
 * - Reload: the sidecar swaps the files, and tells the app to reload.
 * - NextStart: running pods are left alone, and the next pod gets the edit.
 * - Live: the pods read the source directly, as without Fleet Reload.
 *
 * This file is pure. The operator and `kubectl reload` share it.
 */

import type { Profile } from '../../crds/profile.ts';
import { withoutHash } from '../../crds/source.ts';
import {
  type Delivery,
  type DeliveryReason,
  type Harm,
  needsSidecar,
  type SourceDelivery,
} from '../model/delivery.ts';
import { Problem } from '../text/problem.ts';
import { DELIVERY_ANNOTATION, PROFILE_ANNOTATION } from '../workloads/pod-marks.ts';
import type { Workload } from '../workloads/workloads.ts';
import type { ConfigShape, SourceUse } from './config-shape.ts';
import {
  type AskedDeliveries,
  type AskedDelivery,
  annotationProblem,
  NOTHING_ASKED,
  parseDeliveryAnnotation,
} from './delivery-annotation.ts';
import {
  hasReloader,
  isRenderedAtStart,
  type KnownProgram,
  readsAsConfig,
  readsAsTrusted,
  recognizePrograms,
} from './recognize-programs.ts';
import type { Category } from './source-category.ts';

export type DeliveryInput = {
  readonly workload: Pick<
    Workload,
    | 'owner'
    | 'wanted'
    | 'surge'
    | 'isOnDelete'
    | 'hasWritableClaim'
    | 'localData'
    | 'ownPace'
    | 'isOtherOwner'
    | 'needsAllPods'
  >;
  readonly shape: ConfigShape;
  readonly profiles: readonly Profile[];
  /** By `ConfigMap/web`. A source without an entry counts as config. */
  readonly categories: ReadonlyMap<string, SourceState>;
  /** Why neither annotations nor `tooFast` may make a source Live. Usually they may. */
  readonly liveBan?: string | null;
  /** The sources that change faster than pods can be replaced for them. */
  readonly tooFast?: readonly string[];
  /** The annotation `fleetreload.dev/delivery` of the Namespace. */
  readonly namespaceDelivery?: string | undefined;
  /** The namespace's LimitRanges allow a container less memory than the sidecar needs. */
  readonly lacksMemory?: boolean | undefined;
  /** The pods have started only without the sidecar. Auto then restarts them, if it may. */
  readonly hasSidecarFailed?: boolean | undefined;
  /** The harm of another workload of the same policy. */
  readonly sharedHarm?: Harm;
  /** Set if a person wrote the policy. `listed` is null if that policy names no sources. */
  readonly written?: { readonly listed: readonly string[] | null };
};

/** `unseen`: a Secret that the operator may not read. */
export type SourceState = Category | 'unseen' | 'missing';

export type Deliveries = {
  readonly sources: readonly SourceDelivery[];
  /** Why no serving pod is replaced for an edit. Null if pods may be replaced. */
  readonly harm: Harm | null;
  /** Pods that have not loaded an edit are replaced. */
  readonly isAuto?: boolean;
  /** An annotation asks for Auto, whatever has come of that. */
  readonly isAutoAsked?: boolean;
  readonly programs: readonly KnownProgram[];
  /** The program that the sidecar tells to reload, if a source has that delivery. */
  readonly reloaded: KnownProgram | null;
  /** What is wrong with the workload's annotations, which are then ignored. */
  readonly mistake: string | null;
};

type Facts = DeliveryInput &
  Pick<Deliveries, 'harm' | 'programs' | 'reloaded'> & { readonly asked: AskedDeliveries };
type Choice = Omit<SourceDelivery, 'source'>;

export function chooseDeliveries(input: DeliveryInput): Deliveries {
  const { shape, liveBan = null } = input;
  const annotated = chooseWithAnnotations(input);
  if (liveBan === null) return annotated;

  // The results are compared, because Watch, NextStart and an invalid value can end in Live, too.
  const unannotated = { ...shape, deliveryAnnotation: '', profileAnnotation: '' };
  const usual = chooseWithAnnotations({ ...input, shape: unannotated });
  const listBanned = ({ sources }: Deliveries) =>
    sources
      .filter(({ delivery }, i) => delivery === 'Live' && usual.sources[i]?.delivery !== 'Live')
      .map(({ source }) => source);
  const banned = listBanned(annotated);
  if (banned.length === 0) return annotated;

  // Once the banned sources roll out, a source with NextStart becomes Live, so it is banned too.
  const alsoBanned = listBanned(chooseWithAnnotations(input, banned));
  const permitted = chooseWithAnnotations(input, [...banned, ...alsoBanned]);
  if (listBanned(permitted).length === 0) {
    const mistake = `${liveBan}. The annotation ${DELIVERY_ANNOTATION} is ignored for each source that it would make Live, such as ${banned[0]}`;
    return { ...permitted, mistake };
  }

  // The cause is the profile, an invalid value, or the annotation of another source.
  const mistake = `${liveBan}. The annotations ${DELIVERY_ANNOTATION} and ${PROFILE_ANNOTATION} are ignored until they no longer make ${banned[0]} Live`;
  return { ...usual, mistake };
}

/** The delivery annotation does not apply to the `banned` sources. */
function chooseWithAnnotations(input: DeliveryInput, banned: readonly string[] = []): Deliveries {
  const { shape, workload } = input;
  const programs = recognizePrograms(shape, input.profiles);
  const listed = input.written?.listed;
  const uses = shape.uses.filter(({ source }) => listed?.includes(withoutHash(source)) ?? true);
  const reloaded =
    programs.find((it) => supportsReload(it) && uses.some((use) => readsAsConfig(it, use))) ?? null;

  const parsed = readAnnotations(input, reloaded);
  const mistake = parsed instanceof Problem ? parsed.message : null;
  const ofNamespace = input.namespaceDelivery?.trim() === 'Auto' ? 'Auto' : null;
  const asked: AskedDeliveries =
    parsed instanceof Problem ? NOTHING_ASKED : { ...parsed, forAll: parsed.forAll ?? ofNamespace };
  // The author may have meant to forbid restarts, so a mistake must not cause one.
  const harm =
    harmOfReplacing(workload, programs) ??
    input.sharedHarm ??
    (mistake === null ? null : 'InvalidAnnotation');

  const facts = { ...input, programs, reloaded, asked, harm };
  const factsFor = ({ source }: SourceUse) =>
    banned.includes(source) ? { ...facts, asked: NOTHING_ASKED } : facts;
  const sources = withoutMixedWaits(
    uses.map((use) => ({ source: use.source, ...chooseOrRestart(use, factsFor(use)) })),
  );
  const asksForAuto = ({ source }: SourceDelivery) => findAsked(source, asked) === 'Auto';
  const isAuto =
    harm === null && !isTooFastForAuto(facts) && sources.filter(needsSidecar).some(asksForAuto);
  return {
    sources,
    harm: remainingHarm(harm, sources),
    ...(isAuto && { isAuto }),
    ...(sources.some(asksForAuto) && { isAutoAsked: true }),
    programs,
    reloaded: hasDelivery(sources, 'Reload') ? reloaded : null,
    mistake: mistake ?? describeIgnoredEntry(facts),
  };
}

function findAsked(source: string, { bySource, forAll }: AskedDeliveries): AskedDelivery | null {
  return bySource.get(source) ?? forAll;
}

/** The message for an annotation that has no effect, or null. */
function describeIgnoredEntry({ asked, categories, namespaceDelivery = '' }: Facts): string | null {
  if (!['', 'Auto'].includes(namespaceDelivery.trim()))
    return `the namespace's annotation ${DELIVERY_ANNOTATION} is ignored, because it can only be Auto. Annotate workloads with other deliveries`;
  for (const [source, delivery] of asked.bySource)
    if (delivery !== 'Live' && categories.get(source) === 'ignored')
      return `the annotation ${DELIVERY_ANNOTATION} is ignored for ${source}: the source is a credential, a lock, or belongs to a controller. Remove its entry from the annotation`;
  return null;
}

/**
 * A written policy asks for waves. If its pods are safe to replace, a restart takes the place of
 * Live, as for a renewed Secret. Only a source that is no config must be listed for that.
 */
function chooseOrRestart(use: SourceUse, facts: Facts): Choice {
  const choice = chooseForSource(use, facts);
  const { written, harm, categories } = facts;
  if (written === undefined || harm !== null || choice.delivery !== 'Live') return choice;
  const isPlainCertificate =
    choice.reason === 'Certificate' && categories.get(use.source) === 'certificate';
  const isWanted =
    written.listed !== null || !(isPlainCertificate || choice.reason === 'NotConfig');
  const mustStayLive = choice.reason === 'Annotated' || choice.reason === 'Unseen';
  return isWanted && !mustStayLive ? { delivery: 'Restart', reason: 'Replaceable' } : choice;
}

function chooseForSource(use: SourceUse, facts: Facts): Choice {
  const category = facts.categories.get(use.source);
  if (category === 'ignored') return { delivery: 'Live', reason: 'NotConfig' };
  if (category === 'unseen') return { delivery: 'Live', reason: 'Unseen' };
  if (facts.shape.isTooLarge) return { delivery: 'Live', reason: 'TooLarge' };
  if (facts.workload.ownPace === 'UnknownStrategy')
    return { delivery: 'Live', reason: 'UnknownStrategy' };

  // The missing Secret may be a certificate that has yet to be issued. A pinned pod would refer to
  // a copy that never exists, so the kubelet could not add the files later.
  const isOptionalMount = use.isOptional && isUpdatedByKubelet(use);
  if (isOptionalMount && isMissingSecret(use, facts))
    return { delivery: 'Live', reason: 'Missing' };

  const choice = chooseFromTable(use, facts);
  // A pod that we never replace would keep its pin for ever.
  const needsPin = choice.delivery === 'Restart' || choice.delivery === 'NextStart';
  if (needsPin && facts.harm === 'OtherOwner') return { delivery: 'Live', reason: 'OtherOwner' };
  // Kubernetes gives a restarted container the present value. A pin would keep a dead password.
  // A typo in an annotation is soon mended, so it leaves the pins as they are.
  const waitsUnasked =
    choice.delivery === 'NextStart' && !['Annotated', 'InvalidAnnotation'].includes(choice.reason);
  if (waitsUnasked && use.source.startsWith('Secret/'))
    return { delivery: 'Live', reason: 'SecretAtStart' };
  return needsSidecar(choice) ? avoidObstacle(choice, use, facts) : choice;
}

function avoidObstacle(choice: Choice, use: SourceUse, facts: Facts): Choice {
  // Without Auto the choice stands, and the status asks for a higher maximum.
  const byMemory = choice.reason === 'Auto' && facts.lacksMemory ? 'SidecarMemory' : null;
  const obstacle = findObstacle(use, facts) ?? byMemory;
  if (obstacle === null) return choice;
  // Without Fleet Reload, an edit would not restart this app. Only Auto has allowed that.
  return { delivery: choice.reason === 'Auto' ? 'Restart' : 'Live', reason: obstacle };
}

/** Implements the table in docs/reference/deliveries.md. The first matching row wins. */
function chooseFromTable(use: SourceUse, facts: Facts): Choice {
  const { shape, asked, programs, reloaded, harm } = facts;

  const annotated = findAsked(use.source, asked);
  const isAuto = annotated === 'Auto';
  if (annotated !== null && !isAuto && isPossible(annotated, use, reloaded))
    return { delivery: annotated, reason: 'Annotated' };

  // One bundle reaches every namespace, so no default may restart pods for it.
  if (facts.categories.get(use.source) === 'bundle')
    return { delivery: 'Live', reason: 'NotConfig' };

  if (hasReloader(shape, use)) return { delivery: 'Watch', reason: 'ReloaderContainer' };
  const isWatched = programs.some((it) => it.profile.watches && readsAsConfig(it, use));
  if (isWatched) return { delivery: 'Watch', reason: 'ProgramWatches' };

  // Stakater Reloader only changes the pod template, which restarts nothing with OnDelete.
  const mayRestart = harm !== 'OnDelete' && harm !== 'InvalidAnnotation';
  if (use.isRestartedByReloader && mayRestart)
    return { delivery: 'Restart', reason: 'ReloaderAnnotation' };

  const forMount = isUpdatedByKubelet(use) ? chooseForMount(use, facts) : null;
  // Pods that hold state would get a sidecar with any other delivery, too.
  if (isAuto && facts.hasSidecarFailed && harm === null)
    return forMount ?? { delivery: 'Restart', reason: 'SidecarFailed' };
  const byAuto = isAuto ? chooseForAuto(use, facts) : null;
  // A source cannot become Live under a sidecar, which would keep serving its old files.
  const inOrder = forMount?.reason === 'KeepsChanging' ? [byAuto, forMount] : [forMount, byAuto];
  return inOrder.find((it) => it !== null) ?? chooseByHarm(use, facts);
}

/** The last rows of the table. */
function chooseByHarm(use: SourceUse, { harm, reloaded }: Facts): Choice {
  if (harm === null) return { delivery: 'Restart', reason: 'Replaceable' };

  // A signal would need a shared process namespace, so only an annotation chooses one.
  const hasEndpoint = reloaded?.endpoint != null && readsAsConfig(reloaded, use);
  if (hasEndpoint) return { delivery: 'Reload', reason: harm };
  return { delivery: use.directories.length > 0 ? 'Watch' : 'NextStart', reason: harm };
}

/** Null if no reload could bring the source to the app. */
function chooseForAuto(use: SourceUse, facts: Facts): Choice | null {
  const { reloaded, harm, tooFast = [] } = facts;
  // The known program's answer would also confirm the files of another container.
  const delivery = reloaded === null ? 'Watch' : 'Reload';
  if (!isPossible(delivery, use, reloaded)) return null;
  if (harm !== null || !isTooFastForAuto(facts)) return { delivery, reason: harm ?? 'Auto' };
  // The policy loses `restartOn.auto`, so its other sources need their restarts again.
  return tooFast.includes(use.source) ? { delivery, reason: 'TooFastForAuto' } : null;
}

/** An annotation that names the source keeps Auto. */
function isTooFastForAuto({ tooFast = [], asked }: Facts): boolean {
  return asked.forAll === 'Auto' && tooFast.some((source) => !asked.bySource.has(source));
}

/** The kubelet never updates a variable or a subPath, so those keep their rollouts. */
function isUpdatedByKubelet({ isVariable, hasSubPath }: SourceUse): boolean {
  return !isVariable && !hasSubPath;
}

/** The rows of the table that leave a source to the kubelet. Null if none of them matches. */
function chooseForMount(use: SourceUse, facts: Facts): Choice | null {
  const { categories, programs, tooFast = [], liveBan = null } = facts;
  const category = categories.get(use.source);
  const expires = category === 'certificate' || category === 'renewed';
  if (expires) return { delivery: 'Live', reason: 'Certificate' };
  // A rollback would restore a revoked key. But an image's name must not evade a binding class.
  if (programs.some((it) => readsAsTrusted(it, use)))
    return liveBan
      ? { delivery: 'Watch', reason: 'ProgramWatches' }
      : { delivery: 'Live', reason: 'Certificate' };
  const mayBeLive = liveBan === null && tooFast.includes(use.source);
  return mayBeLive ? { delivery: 'Live', reason: 'KeepsChanging' } : null;
}

/** Why replacing the workload's pods for an edit would do harm, or null if none is known. */
export function harmOfReplacing(
  workload: DeliveryInput['workload'],
  programs: readonly KnownProgram[] = [],
): Harm | null {
  if (workload.isOtherOwner) return 'OtherOwner';
  if (workload.isOnDelete) return 'OnDelete';
  if (workload.needsAllPods) return 'NoneUnavailable';
  const holdsState = programs.some(({ profile }) => profile.holdsState);
  if (workload.wanted === 1) {
    if (workload.surge === 0) return 'OnlyPodStops';
    if (holdsState || workload.hasWritableClaim) return 'OnlyPodHoldsState';
  }
  // More replicas prove nothing: each pod may have data that the others lack.
  // Other projects have StatefulSets too, such as `StatefulSet.apps.kruise.io`.
  if (workload.owner.kind.split('.')[0] === 'StatefulSet') return 'StatefulSet';
  return holdsState ? 'HoldsState' : (workload.localData ?? null);
}

/** A missing Secret is often a certificate that has yet to be issued. */
function isMissingSecret({ source }: SourceUse, { categories }: Facts): boolean {
  return source.startsWith('Secret/') && categories.get(source) === 'missing';
}

/** Why the sidecar cannot deliver the source, or null. */
function findObstacle(use: SourceUse, facts: Facts): DeliveryReason | null {
  const { shape, harm } = facts;
  if (isMissingSecret(use, facts)) return 'Missing';
  if (use.sharesVolume) return 'SidecarProjection';
  if (use.hasUnknownField) return 'SidecarVolumeField';
  const needsHarmfulRestart = use.isVariable && harm !== null;
  return use.hasSubPath || needsHarmfulRestart ? 'SidecarReadOnce' : shape.sidecarObstacle;
}

/**
 * Changes NextStart to Live if another source rolls out at once. One revision spans all sources, so
 * an edit that waits for the next pod would block later edits of the others.
 */
function withoutMixedWaits(sources: readonly SourceDelivery[]): readonly SourceDelivery[] {
  const hasPromptDelivery = sources.some(needsSidecar) || hasDelivery(sources, 'Restart');
  if (!hasPromptDelivery) return sources;
  return sources.map((it) => {
    const reason = it.reason === 'Annotated' ? 'AskedAtStart' : 'ReadAtStart';
    return it.delivery === 'NextStart' ? { ...it, delivery: 'Live', reason } : it;
  });
}

/**
 * Adjusts `harm` to the chosen deliveries. An annotation that asks for Restart allows restarts
 * despite the harm, and one that asks for NextStart forbids them even if they are harmless.
 */
function remainingHarm(harm: Harm | null, sources: readonly SourceDelivery[]): Harm | null {
  if (hasDelivery(sources, 'Restart')) return null;
  return harm ?? (hasDelivery(sources, 'NextStart') ? 'NextStartAsked' : null);
}

function hasDelivery(sources: readonly SourceDelivery[], wanted: Delivery): boolean {
  return sources.some(({ delivery }) => delivery === wanted);
}

function supportsReload({ endpoint, profile }: KnownProgram): boolean {
  return endpoint !== null || profile.signal !== undefined;
}

/** Watch and Reload need a directory mount: variables and subPath mounts are never updated. */
function isPossible(
  delivery: AskedDelivery,
  use: SourceUse,
  reloaded: KnownProgram | null,
): boolean {
  const { directories } = use;
  if (delivery !== 'Reload') return delivery !== 'Watch' || directories.length > 0;
  if (reloaded === null || isRenderedAtStart(reloaded, use)) return false;
  return directories.some(({ container }) => container === reloaded.container);
}

/**
 * Validates the workload's profile and delivery annotations, and returns the deliveries that they
 * ask for. A delivery without a source name must be possible for at least one source. The other
 * sources then get their default from `chooseFromTable`.
 */
function readAnnotations(
  { shape, profiles }: DeliveryInput,
  reloaded: KnownProgram | null,
): AskedDeliveries | Problem {
  const { uses, profileAnnotation } = shape;
  const names = profiles.map(({ name }) => name);
  if (profileAnnotation !== '' && !names.includes(profileAnnotation))
    return new Problem(`the annotation ${PROFILE_ANNOTATION} must be one of ${names.join(', ')}`);

  const asked = parseDeliveryAnnotation(shape);
  if (asked instanceof Problem) return asked;

  for (const use of uses) {
    const delivery = asked.bySource.get(use.source);
    if (delivery !== undefined && !isPossible(delivery, use, reloaded))
      return impossibleDelivery(delivery);
  }
  const { forAll } = asked;
  if (forAll === null || uses.length === 0) return asked;
  return uses.some((use) => isPossible(forAll, use, reloaded)) ? asked : impossibleDelivery(forAll);
}

function impossibleDelivery(delivery: AskedDelivery): Problem {
  const reader = delivery === 'Reload' ? ', by a program whose profile can reload it' : '';
  return annotationProblem(
    `asks for ${delivery}, which needs a source that is mounted without subPath${reader}`,
  );
}
