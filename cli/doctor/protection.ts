/**
 * A workload is protected if a bad edit of its config would be stopped before it reaches all pods. This file makes one row for each
 * workload that reads config or is broken. `kubectl reload status` prints the rows, and `doctor` sums them up.
 *
 * "The label" is `fleetreload.dev/protect=true` on a Namespace: the operator then generates a
 * policy for each workload. A "gap" is the reason why a workload is not protected. A source with
 * the delivery Live is read directly, so its edits bypass the waves.
 */

import { describeAdditions } from './additions.ts';
import { z } from 'zod';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source, sourcesOfPolicy } from '../../crds/source.ts';
import { profilesOfClass } from '../../lib/delivery/recognize-programs.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import type { PodManifest } from '../../lib/kube/pod-spec.ts';
import {
  hasReason,
  isGenerated,
  alwaysReplacesPods,
  ownedBy,
  takesNoPods,
  readsLive,
} from '../../lib/inject/claim.ts';
import { type Labels, listInPages, pathIn, type Resource, PODS } from '../../lib/kube/client.ts';
import { hasOptInLabel, optInCommand, PROTECT_LABEL } from '../../lib/kube/pod-marks.ts';
import { type Pod, type RawPod, stripPod } from '../../lib/kube/pods.ts';
import {
  type RawWorkload,
  type WorkloadKind,
  stripWorkload,
  WORKLOADS,
} from '../../lib/kube/workloads.ts';
import { type Delivery, sayDeliveryReason } from '../../lib/model/delivery.ts';
import {
  indexPolicies,
  type Protectable,
  readProtectable,
  whyUnprotected,
} from '../../lib/policy/protection.ts';
import type { ClassLookup } from '../../lib/policy/read-policy.ts';
import { isPin, pinPrefixOf, withoutDigest } from '../../lib/sources/revisions.ts';
import { keyOfSource } from '../../lib/sources/source-cache.ts';
import { describeIssues, isObject } from '../../lib/text/json.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { listPolicies } from '../cluster/objects.ts';
import { isReady } from '../cluster/pods.ts';
import { findOperatorNamespace, getNamespace } from '../cluster/operators.ts';
import { parsePolicies, sameNamespace } from '../manifests/files.ts';
import {
  type AnyObject,
  findSurroundings,
  type LabelPreview,
  listClasses,
  NO_SURROUNDINGS,
  previewLabel,
  readSurroundings,
  type Surroundings,
} from '../preview/label.ts';
import { Misuse } from '../terminal/outcome.ts';
import { findApiConfigMaps } from './api-config-maps.ts';
import { type Finding, runCheck } from './checks.ts';
import { findBlindness, listJudges } from './judges.ts';
import {
  explainUnexamined,
  explainUnprotected,
  hasOtherWorkload,
  nameOtherWorkload,
  readsConfig,
  runsPods,
} from './other-workloads.ts';
import { ifServed, type NamedWorkload, withReferredTemplate } from '../cluster/workloads.ts';

/**
 * `gap` says what is missing, and has the command that fixes it. `isChosen` marks a deliberate gap,
 * such as an opt-out. `awaitsPolicy` marks one that the operator should close by itself.
 */
export type ProtectionRow = {
  readonly namespace: string;
  /** As kubectl names it: `deployment/web`. */
  readonly workload: string;
  readonly policies: readonly string[];
  readonly pods: number;
  readonly protectedPods: number;
  /** What would detect a bad edit, such as `readiness` or `http gate`. */
  readonly judgedBy: readonly string[];
  /** How an edit of each source arrives. Without a policy: how it would arrive with the label. */
  readonly deliveries: readonly {
    readonly source: string;
    readonly delivery: string;
    readonly why: string;
  }[];
  /** What is broken now, and the command that says more. */
  readonly problem: {
    readonly isDown: boolean;
    readonly message: string;
    readonly command: string;
  } | null;
  readonly gap: {
    readonly message: string;
    readonly command: string;
    readonly isChosen?: true;
    readonly awaitsPolicy?: true;
  } | null;
  /** The gaps that stay even if every pod is pinned or has the sidecar. */
  readonly blindSpots: readonly string[];
  /** False if the workload's pod template is not known. */
  readonly isExamined: boolean;
};

/** `namespaceLabels` is null if the user may not read the Namespace. */
export type WorkloadState = {
  readonly namespace: string;
  readonly namespaceLabels: Labels | null;
  readonly workload: Protectable;
  readonly template: PodManifest;
  readonly policies: readonly ReloadPolicy[];
  readonly pods: readonly Pod[];
  /** How many pods the workload wants. */
  readonly wanted?: number;
  /** What the label would do. Set only for a workload without a policy. */
  readonly preview?: LabelPreview | undefined;
  readonly classOf?: ClassLookup;
};

const PAGE_SIZE = 500;

/** Leaves out kube-system and the operator's namespace, where no pod can be protected. */
export async function readProtection(
  cluster: Cluster,
  everywhere = false,
): Promise<readonly ProtectionRow[]> {
  const { kube } = cluster;
  const listAll = async <Raw, T>(
    resource: Resource,
    strip: (raw: Raw) => T,
  ): Promise<readonly T[]> => {
    const all: T[] = [];
    const path = pathIn(resource, everywhere ? null : cluster.namespace);
    for await (const { items } of listInPages<Raw>(kube, path, PAGE_SIZE))
      all.push(...items.map((item) => strip(item)));
    return all;
  };
  // Without the operator, the cluster does not know this kind.
  const policies = (await listPolicies(cluster, { everywhere }).catch(nullIf('UnknownKind'))) ?? [];
  const workloadLists = WORKLOADS.map(({ kind, ...resource }) =>
    ifServed(
      kind,
      listAll(resource, (raw: RawWorkload) => ({ ...raw, kind })),
    ),
  );
  const [pods, operatorNamespace, ...lists] = await Promise.all([
    listAll(PODS, (raw: RawPod) => ({ ...stripPod(raw), hasConfig: readsConfig(raw.spec) })),
    findOperatorNamespace(cluster),
    ...workloadLists,
  ]);
  const workloads = lists
    .flatMap((list) => list ?? [])
    .map((it, _, all) => withReferredTemplate(it, all))
    .filter(hasTemplate)
    .map((it) => readWorkload(it.kind, it));
  const examined = new Set(workloads.map((it) => `${it.namespace} ${it.workload.owner.key}`));
  const { classOf } = findSurroundings(await listClasses(cluster));
  const canBeProtected = (namespace: string) =>
    namespace !== 'kube-system' && namespace !== operatorNamespace;
  const livePods = pods.filter(({ terminating, phase }) => !terminating && phase !== 'ended');
  const podsByOwner = Map.groupBy(livePods, (pod) => `${pod.namespace} ${pod.owner?.key}`);
  const podsOf = ({ namespace, workload }: Pick<WorkloadState, 'namespace' | 'workload'>) =>
    podsByOwner.get(`${namespace} ${workload.owner.key}`) ?? [];
  // A broken workload without config may be the reason why the others fail.
  const shown = workloads.filter(
    (it) =>
      it.workload.readsConfig ||
      findApiReads({ ...it, policies: [], classOf }).length > 0 ||
      findProblem({ ...it, policies: [], pods: podsOf(it) }, it.workload.ref.name) !== null,
  );
  const otherPods = livePods.filter(
    (pod) => pod.hasConfig && hasOtherWorkload(pod, examined) && canBeProtected(pod.namespace),
  );
  const rows = describeOtherWorkloads(otherPods, policies);
  for (const [namespace, found] of Map.groupBy(shown, (it) => it.namespace)) {
    if (!canBeProtected(namespace)) continue;
    const namespaceObject = await getNamespace(cluster, namespace).catch(() => null);
    const namespaceLabels = namespaceObject && (namespaceObject.metadata.labels ?? {});
    const policiesOf = indexPolicies(
      policies.filter(({ metadata }) => metadata.namespace === namespace),
    );
    const needsPreview = ({ workload }: (typeof found)[number]) =>
      workload.readsConfig && policiesOf(workload).length === 0;
    const surroundings = found.some(needsPreview)
      ? await readSurroundings(cluster, namespace)
      : NO_SURROUNDINGS;
    for (const it of found) {
      rows.push(
        describeWorkload({
          ...it,
          namespaceLabels,
          classOf,
          policies: policiesOf(it.workload),
          pods: podsOf(it),
          preview: needsPreview(it) ? it.previewIn(surroundings) : undefined,
        }),
      );
    }
  }
  return rows.toSorted(
    (a, b) => a.namespace.localeCompare(b.namespace) || a.workload.localeCompare(b.workload),
  );
}

/** These rows follow from the pods and their policies alone. */
function describeOtherWorkloads(
  allPods: readonly Pod[],
  allPolicies: readonly ReloadPolicy[],
): ProtectionRow[] {
  return [...Map.groupBy(allPods, (pod) => pod.namespace)].flatMap(([namespace, inNamespace]) => {
    const policiesOf = indexPolicies(
      allPolicies.filter(({ metadata }) => metadata.namespace === namespace),
    );
    return [...Map.groupBy(inNamespace, nameOtherWorkload)].map(([workload, pods]) => {
      const policies = [...new Set(pods.flatMap(policiesOf))];
      const enforcing = policies.filter(isEnforcing);
      const names = policies.map(({ metadata }) => metadata.name);
      return {
        ...describeUnexamined(namespace, workload),
        policies: names,
        pods: pods.length,
        protectedPods: countProtected(pods, enforcing),
        blindSpots: [...new Set(enforcing.flatMap(findBlindness))],
        deliveries: describeDeliveries({ policies }),
        gap: findGapOfOther(namespace, pods, enforcing),
      };
    });
  });
}

function findGapOfOther(
  namespace: string,
  pods: readonly Pod[],
  enforcing: readonly ReloadPolicy[],
): ProtectionRow['gap'] {
  if (pods[0] && enforcing.length === 0)
    return { message: explainUnprotected(pods[0]), command: '' };
  const gap = findGapInPods({ namespace, namespaceLabels: null, pods }, enforcing);
  // The usual remedies replace pods, which their owner may not recreate.
  return gap && !enforcing.every(isGenerated)
    ? gapIn(namespace)(gap.message, `reload get ${enforcing[0]?.metadata.name}`)
    : gap;
}

/** A Rollout has none if it refers to an object that we have not read, or is that of Kruise. */
function hasTemplate({ kind, spec }: NamedWorkload): boolean {
  return kind !== 'Rollout' || spec?.template?.spec?.containers?.[0] !== undefined;
}

function describeUnexamined(
  namespace: string,
  workload: string,
  object?: NamedWorkload,
): ProtectionRow {
  const message = `not examined: ${explainUnexamined(object)}`;
  return {
    namespace,
    workload,
    policies: [],
    pods: 0,
    protectedPods: 0,
    judgedBy: [],
    deliveries: [],
    problem: null,
    gap: { message, command: '' },
    blindSpots: [],
    isExamined: false,
  };
}

/** The rows for rendered manifests, as if they were applied to a namespace with the label. */
export function previewProtection(manifests: readonly unknown[]): readonly ProtectionRow[] {
  const objects = manifests.filter((it) => isObject(it) && isObject(it['metadata'])) as AnyObject[];
  const surroundings = findSurroundings(objects);
  const policiesOf = indexPolicies(parsePolicies(objects));

  return objects.flatMap((written) => {
    const object = withReferredTemplate(written as NamedWorkload, objects as NamedWorkload[]);
    const kind = WORKLOADS.find((it) => it.kind === object.kind)?.kind;
    const metadata: Partial<AnyObject['metadata']> = written.metadata;
    const { namespace = '', name } = metadata;
    if (kind === undefined || !hasTemplate(object))
      return runsPods(object)
        ? describeUnexamined(namespace, `${object.kind.toLowerCase()}/${name}`, object)
        : [];
    checkWorkload(object);
    const found = { ...readWorkload(kind, object), classOf: surroundings.classOf };
    const { workload } = found;
    if (!workload.readsConfig && findApiReads({ ...found, policies: [] }).length === 0) return [];

    const policies = policiesOf(workload).filter((it) =>
      sameNamespace(it, object.metadata.namespace),
    );
    const needsPreview = workload.readsConfig && policies.length === 0;
    const preview = needsPreview ? found.previewIn(surroundings) : undefined;
    const row = describeWorkload({ ...found, namespaceLabels: null, policies, pods: [], preview });
    return { ...row, problem: null, gap: findGapInManifest(row, preview) };
  });
}

const Annotated = z.object({ annotations: z.record(z.string(), z.string().nullable()).nullish() });
const Named = z.object({ name: z.string() });
const WorkloadManifest = z.object({
  metadata: Annotated.extend(Named.shape),
  spec: z.object({
    template: z.object({
      metadata: Annotated.nullish(),
      spec: z.object({ containers: z.array(Named), volumes: z.array(Named).nullish() }),
    }),
  }),
});

/** Throws `Misuse` for a manifest that the API server would refuse, too. */
function checkWorkload(object: NamedWorkload): void {
  const { error } = WorkloadManifest.safeParse(object);
  if (error)
    throw new Misuse(
      `${object.kind} ${object.metadata.name} is not valid: ${describeIssues(error)}`,
    );
}

function findGapInManifest(
  { gap, deliveries }: ProtectionRow,
  preview: LabelPreview | undefined,
): ProtectionRow['gap'] {
  if (gap?.isChosen) return { ...gap, command: '' };
  const live = deliveries.filter(({ delivery }) => delivery === 'Live').map(({ source }) => source);
  const message =
    preview?.deliveries.mistake ??
    (live.length > 0 ? `nothing stops a bad edit of ${live.join(', ')}` : null);
  return message === null ? null : { message, command: '' };
}

function readWorkload(kind: WorkloadKind, raw: RawWorkload) {
  const workload = readProtectable(kind, raw);
  return {
    namespace: raw.metadata.namespace ?? '',
    workload,
    template: raw.spec?.template as PodManifest,
    wanted: stripWorkload(kind, raw).wanted,
    previewIn: (surroundings: Surroundings) =>
      workload.isOptedOut ? undefined : previewLabel(kind, raw, surroundings),
  };
}

export function describeWorkload(state: WorkloadState): ProtectionRow {
  const { namespace, workload, policies, pods, preview } = state;
  const enforcing = policies.filter(isEnforcing);
  const deliveries = describeDeliveries(state);
  const isAllLive =
    deliveries.length > 0 && deliveries.every(({ delivery }) => delivery === 'Live');
  const judging = preview?.policy && !isAllLive ? [preview.policy] : enforcing;
  const name = `${workload.ref.kind.toLowerCase()}/${workload.ref.name}`;
  return {
    namespace,
    workload: name,
    policies: policies.map(({ metadata }) => metadata.name),
    pods: pods.length,
    protectedPods: countProtected(pods, enforcing),
    judgedBy: [
      ...new Set(judging.flatMap((policy) => listJudges(policy, state.template, state.wanted))),
    ],
    deliveries: [...deliveries, ...describeAdditions(pods, deliveries)],
    gap: findGap(state, name, enforcing),
    blindSpots: [...findApiReads(state), ...new Set(enforcing.flatMap(findBlindness))],
    isExamined: true,
    problem: findProblem(state, name),
  };
}

/** The other policies only observe, are leaving, or leave edits to Kubernetes. */
function isEnforcing(policy: ReloadPolicy): boolean {
  return !takesNoPods(policy) && !readsLive(policy);
}

function countProtected(pods: readonly Pod[], enforcing: readonly ReloadPolicy[]): number {
  if (enforcing.length === 0) return 0;
  const isOwnedByEach = enforcing.map(protectedBy);
  return pods.filter((pod) => isOwnedByEach.every((isOwned) => isOwned(pod))).length;
}

/** The gap of an app that reads ConfigMaps through the API. */
function findApiReads(state: Omit<WorkloadState, 'namespaceLabels' | 'pods'>): readonly string[] {
  const { workload, template, policies, preview, classOf } = state;
  const className =
    preview?.className ?? policies[0]?.spec.className ?? workload.className ?? 'default';
  const names = findApiConfigMaps(template, workload.shape, profilesOfClass(classOf?.(className)));
  if (names.length === 0) return [];
  const sources = names.map((name) => `ConfigMap/${name}`).join(', ');
  return [`nothing stops a bad edit of ${sources}, which it reads through the API`];
}

/** The pods are read directly, because a policy reports failing pods only after a while, and may not exist. */
function findProblem(
  {
    namespace,
    policies,
    pods,
    wanted = 0,
  }: Pick<WorkloadState, 'namespace' | 'policies' | 'pods' | 'wanted'>,
  name: string,
): ProtectionRow['problem'] {
  const ready = pods.filter(isReady).length;
  const isDown = wanted > 0 && ready === 0;
  const degraded = policies.find(({ status }) => status?.phase === 'Degraded');
  const reporting =
    degraded ?? policies.find((it) => hasReason(it, 'SourceMissing', 'SecretRevoked'));
  const cause = reporting?.status?.message ?? pods.find((it) => it.trouble)?.trouble?.message;
  // A few unready pods are normal during a rolling update.
  const areMostUnready = ready < wanted / 2;
  if (!areMostUnready && cause === undefined) return null;
  const isOnlyAtRisk = degraded === undefined && reporting !== undefined && ready >= wanted;
  const health = isOnlyAtRisk ? 'at risk' : 'degraded';
  const state = `is ${isDown ? 'down' : health} (${ready} of ${wanted} pods are Ready)`;
  const pod = pods.find((it) => !isReady(it));
  const object = pod ? `pod/${pod.name}` : name;
  const command = reporting ? `reload get ${reporting.metadata.name}` : `describe ${object}`;
  return { isDown, ...gapIn(namespace)(cause ? `${state}: ${cause}` : state, command) };
}

/** A pod that has only inline config needs neither a pin nor the sidecar. */
function protectedBy(policy: ReloadPolicy): (pod: Pod) => boolean {
  const followsNoSource =
    isGenerated(policy) && policy.status?.revisions?.[0]?.sources.length === 0;
  return followsNoSource ? () => true : ownedBy(policy);
}

function describeDeliveries({
  preview,
  policies,
}: Pick<WorkloadState, 'preview' | 'policies'>): ProtectionRow['deliveries'] {
  const chosen =
    preview?.deliveries.sources ??
    policies
      .flatMap(({ status }) => status?.deliveries ?? [])
      .map((it) => ({ ...it, source: keyOfSource(it) }));
  const handWritten = policies.filter((it) => !isGenerated(it) && !takesNoPods(it));
  return [
    ...chosen.map(({ source, delivery, reason }) =>
      preview?.sidecarRefusal
        ? { source, delivery: 'Live', why: preview.sidecarRefusal }
        : { source, delivery, why: sayDeliveryReason(reason) },
    ),
    ...handWritten.flatMap((policy) =>
      sourcesOfPolicy(policy).map((source) => ({
        source: keyOfSource(source),
        delivery: deliveryByHandle(policy, source),
        why: `policy ${policy.metadata.name} says so`,
      })),
    ),
  ];
}

function deliveryByHandle({ spec: { handle } }: ReloadPolicy, source: Source): Delivery {
  if (source.live) return 'Live';
  if (handle.restart || handle.restartOn?.sources?.includes(keyOfSource(source))) return 'Restart';
  return handle.fileWatch ? 'Watch' : 'Reload';
}

/** The first thing that is missing. The checks are in the order in which a user must mend them. */
function findGap(
  state: WorkloadState,
  name: string,
  enforcing: readonly ReloadPolicy[],
): ProtectionRow['gap'] {
  const { namespace, policies, pods } = state;
  const gap = gapIn(namespace);
  const restart = `rollout restart ${name}`;
  // A pinned pod refers to immutable copies of its sources. If no policy follows such a source, the pod never gets an edit of it.
  const followed = new Set(
    policies
      .filter((it) => it.spec.mode !== 'Observe')
      .flatMap((it) => sourcesOfPolicy(it).map(pinPrefixOf)),
  );
  const hasOrphanedPin = ({ slot, refersTo = [] }: Pod) =>
    slot !== undefined && refersTo.some((ref) => isPin(ref) && !followed.has(withoutDigest(ref)));
  const orphan = pods.find(hasOrphanedPin);
  if (orphan && policies.every(({ status }) => status?.stableRevision !== undefined)) {
    // `rollout restart` replaces no pod of a workload with OnDelete, and knows no Rollout.
    const command =
      policies.some(readsLive) || state.workload.ref.kind === 'Rollout'
        ? `delete pod ${orphan.name}`
        : restart;
    return gap('pods are pinned to config that no policy follows', command);
  }

  const mistake = state.preview?.deliveries.mistake;
  if (mistake) return gap(mistake, `edit ${name}`);

  const [first] = policies;
  if (first === undefined) return explainMissingPolicy(state, name);
  if (readsLive(first)) return gap('it reads its config live', `reload get ${first.metadata.name}`);
  if (enforcing.length === 0) {
    const object =
      isGenerated(first) && first.spec.mode !== 'Leave'
        ? `reloadclass ${first.spec.className}`
        : `reloadpolicy ${first.metadata.name}`;
    return {
      ...gap(
        first.spec.mode === 'Leave' ? 'its policy is leaving' : 'its policy only observes',
        `edit ${object}`,
      ),
      isChosen: true,
    };
  }
  return findGapInPods(state, enforcing);
}

/** Returns a function that builds a gap from its message and the arguments for kubectl. */
function gapIn(namespace: string) {
  return (message: string, command: string) => ({
    message,
    command: `kubectl ${command}${command.startsWith('label') ? '' : ` -n ${namespace}`}`,
  });
}

function explainMissingPolicy(state: WorkloadState, name: string): ProtectionRow['gap'] {
  const { namespace, namespaceLabels, workload } = state;
  const gap = gapIn(namespace);
  const protect = `label namespace ${namespace} ${PROTECT_LABEL}=true --overwrite`;
  if (!workload.readsConfig) {
    const message =
      findApiReads(state).length > 0 ? 'it reads no other config' : 'it reads no config';
    return { message, command: '', isChosen: true };
  }
  if (workload.isOptedOut) return { ...gap('it opts out', `edit ${name}`), isChosen: true };
  if (namespaceLabels?.[PROTECT_LABEL] === 'false')
    return { ...gap('its namespace opts out', protect), isChosen: true };
  return namespaceLabels?.[PROTECT_LABEL] === 'true'
    ? { ...gap('the operator has not generated a policy', 'reload doctor'), awaitsPolicy: true }
    : gap('no policy', protect);
}

/** Why an enforcing policy does not protect all pods. */
function findGapInPods(
  {
    namespace,
    namespaceLabels,
    pods,
  }: Pick<WorkloadState, 'namespace' | 'namespaceLabels' | 'pods'>,
  enforcing: readonly ReloadPolicy[],
): ProtectionRow['gap'] {
  const gap = gapIn(namespace);
  const isLabelled = namespaceLabels === null || hasOptInLabel(namespaceLabels);
  if (!isLabelled) return gap('no label', optInCommand(namespace));
  for (const policy of enforcing) {
    const { name: policyName } = policy.metadata;
    const unprotected = pods.filter((pod) => !protectedBy(policy)(pod));
    const refused = unprotected.find(
      ({ unpinnable, leftOut }) => (unpinnable ?? leftOut) !== undefined,
    );
    if (refused !== undefined)
      return gap('the webhook left pods out', `reload doctor ${refused.name}`);
    if (unprotected[0] && policy.status?.memory?.harm !== undefined)
      return gap(
        'pods are protected from their next start. When a restart is safe',
        `delete pod ${unprotected[0].name}`,
      );
    if (unprotected.length > 0)
      return gap(
        `pods without ${alwaysReplacesPods(policy) ? 'a pin' : 'the sidecar'}`,
        `reload pin ${policyName}`,
      );
    const message = whyUnprotected(policy);
    if (message !== null) return gap(message, `reload get ${policyName}`);
  }
  return null;
}

/** The workload has no policy, and the label would give it one. */
export function needsLabel({ isExamined, policies, gap }: ProtectionRow): boolean {
  return isExamined && policies.length === 0 && !gap?.isChosen;
}

export function checkProtection(cluster: Cluster): Promise<Finding> {
  return runCheck('each workload that reads config has a policy', async () => {
    const rows = await readProtection(cluster);
    const [first, ...others] = rows.filter(needsLabel);
    if (first === undefined) return null;
    return `${first.workload}${others.length > 0 ? ` and ${others.length} more have` : ' has'} none, so a bad edit reaches all pods: see kubectl reload status`;
  });
}
