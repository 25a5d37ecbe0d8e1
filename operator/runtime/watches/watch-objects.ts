/** The kinds of objects that the operator watches: what is kept of each, and which policies a change concerns. */

import type { Reload } from '../../../crds/reload.ts';
import type { Source } from '../../../crds/source.ts';
import { hasLeft, hasReason, isGenerated } from '../../../lib/inject/claim.ts';
import { keyOf, type Change, createInterner, namespaceOf } from '../../../lib/kube/cache.ts';
import {
  covers,
  type DisruptionBudget,
  type LimitRange,
  type Quota,
  stripAutoscaler,
  stripBudget,
  stripLimitRange,
  stripQuota,
} from '../../../lib/kube/namespace-limits.ts';
import {
  NAMESPACES,
  pathIn,
  PODS,
  POLICIES,
  RELOADS,
  type Resource,
  type KubeObject,
  type Kube,
  type Metadata,
  REQUESTS,
} from '../../../lib/kube/client.ts';
import { hasOptInLabel, isSwitchedOff, PROTECT_LABEL } from '../../../lib/kube/pod-marks.ts';
import { type Pod, type RawPod, stripPod } from '../../../lib/kube/pods.ts';
import { selects } from '../../../lib/kube/selector.ts';
import { type RawWorkload, stripWorkload, WORKLOADS } from '../../../lib/kube/workloads.ts';
import {
  type RawTemplate,
  stripTemplate,
  type Template,
  TEMPLATES,
} from '../../../lib/kube/templates.ts';
import type { Log } from '../../../lib/process/process.ts';
import {
  bindingClassOf,
  classOfNamespace,
  isInRollout,
  readProtectable,
} from '../../../lib/policy/protection.ts';
import { readFleetLabels } from '../../../lib/policy/fleet-membership.ts';
import { freezeIn } from '../../../lib/policy/planned-policy.ts';
import { stripRequest } from '../../observe/policies/actions-and-requests.ts';
import { COPY_LABEL } from '../../../lib/sources/revisions.ts';
import { kinds } from '../../../lib/sources/source-kinds.ts';
import { type AnalysedKind, createAnalysisScope } from './analysis-scope.ts';
import { createConcernedPolicies } from './concerned-policies.ts';
import {
  CLASS_WATCH,
  type ClassEntry,
  inheritAgain,
  type PolicyEntry,
  policiesIn,
  policyIn,
  readPolicy,
} from '../../../lib/policy/read-policy.ts';
import {
  type Scope,
  type WatchCache,
  createReflectors,
} from '../../../lib/kube/reflector-group.ts';
import { boundRoles, watchedNamespaces, type Rights } from '../../observe/installation/rights.ts';
import { watchRoleBindings } from './watch-role-bindings.ts';
import { createSecretWatches } from './watch-secrets.ts';
import { type Node, stripNode } from '../../../lib/kube/nodes.ts';
import { stripReload } from '../../../lib/policy/policy-reloads.ts';
import type { ReloadRequest } from '../../../crds/reload-request.ts';
import { type OwnedPod, withOtherOwner } from '../../../lib/policy/other-owners.ts';
import type { WatchedWorkload } from './find-workloads.ts';

/** The leader's callbacks for changes in the cluster. `key` is `namespace/name`. */
export type Listener = {
  /** The policy needs a reconcile. */
  readonly policyTouched: (key: string) => void;
  /** The policy is new, or selects other pods than before. */
  readonly policySelects: (key: string) => void;
  readonly policyGone: (key: string, uid: string) => void;
  /** The namespace may need other generated policies. */
  readonly protectionChanged: (namespace: string) => void;
  /** The namespace may need fewer copies than before. */
  readonly copiesChanged: (namespace: string) => void;
  /** The pod is gone or has ended, or no policy selects it any more. */
  readonly podGone: (pod: Pod) => void;
  /** The operator has taken the pod out of its ReplicaSet. */
  readonly podDetached: (key: string) => void;
  /** A freeze of that Namespace begins, ends, or has another reason. */
  readonly freezeChanged: (namespace: string) => void;
  /** The namespace's label or one of our RoleBindings has changed, or its Secrets have become readable. */
  readonly rightsChanged: (namespace: string) => void;
};

export type WatchOptions = {
  readonly kube: Kube;
  readonly rights: Rights;
  /** The operator's own namespace. It is always watched, because a freeze on it applies to the whole cluster. */
  readonly namespace: string;
  readonly listener: Listener;
  readonly log: Log;
  readonly signal: AbortSignal;
};

/** Fields that are usually equal in all pods of a workload. */
const SHARED_FIELDS = [
  'labels',
  'node',
  'owner',
  'templateHash',
  'refersTo',
  'startsOn',
  'optional',
  'addedSources',
  'addedContainers',
  'variables',
  'awaitedKeys',
  'unpinnable',
  'leftOut',
  'users',
  'otherOwner',
] as const;

/**
 * The cache keeps one string for each ConfigMap and Secret: its resourceVersion. This prefix, as in
 * `+4711`, marks an object with COPY_LABEL, which is on every copy that the operator stores.
 */
export const KEPT_PREFIX = '+';

const DEFAULT_NAMESPACE_STATE = stripNamespace({ metadata: {} });

/** Starts a watch for each kind. `strip` says what is kept of an object, and `onChange` which policies a change of it concerns. */
export function watchObjects({
  kube,
  rights,
  namespace: operatorNamespace,
  listener,
  log,
  signal,
}: WatchOptions) {
  const reflectors = createReflectors({ kube, log, signal });
  const concerned = createConcernedPolicies(() => policies);
  // `intern` saves memory: objects with equal values in the named fields share one copy of them.
  const intern = createInterner();
  /** The options for one watch in each scope. A scope is a namespace, or null for the whole cluster. */
  const inScopes = (resource: Resource, scopes = watchedNamespaces(rights)) => ({
    name: resource.plural,
    in: scopes,
    at: (scope: Scope) => ({ path: pathIn(resource, scope) }),
  });
  /** An `onChange` that reconciles the policies that `find` returns. It skips a change that leaves the kept part as it was. */
  const enqueueOnChange =
    <T>(find: (change: Change<T>) => Iterable<string>) =>
    (change: Change<T>) => {
      if (change.kind === 'changed' && isSame(change.before, change.object)) return;
      for (const key of find(change)) listener.policyTouched(key);
    };

  const analysis = createAnalysisScope({
    kube,
    log,
    signal,
    // Without the label, a generated policy exists only until its pods have left.
    needsAnalysis: (namespace): boolean =>
      namespaces.get(namespace)?.isLabelled === true ||
      policiesIn(policies.list(namespace)).some(
        (it) => isGenerated(it) || (it.spec.mode === 'Leave' && !hasLeft(it)),
      ),
    onComplete: (namespace) => {
      listener.protectionChanged(namespace);
      for (const key of concerned.matching(namespace, isGenerated)) listener.policyTouched(key);
    },
  });

  const namespaces: WatchCache<typeof DEFAULT_NAMESPACE_STATE> = reflectors.watch({
    name: NAMESPACES.plural,
    in:
      rights.namespaces === null ? [null] : [...new Set([operatorNamespace, ...rights.namespaces])],
    at: (name) => ({
      path: pathIn(NAMESPACES, null),
      ...(name !== null && { query: { fieldSelector: `metadata.name=${name}` } }),
    }),
    ifRefused: 'wait',
    metadataOnly: true,
    strip: (raw) => stripNamespace(raw, rights.excludedNamespaces),
    onChange: (change: Change<typeof DEFAULT_NAMESPACE_STATE>) => {
      const before = change.kind === 'changed' ? change.before : DEFAULT_NAMESPACE_STATE;
      if (isSame(change.object, { ...before, name: change.key })) return;
      if (change.object.isLabelled !== before.isLabelled) onRightsChange(change.key);
      analysis.update(change.key);
      listener.freezeChanged(change.key);
      listener.protectionChanged(change.key);
    },
  });

  /** Pods and workloads wait for the labels. Otherwise each start would list them twice. */
  const namespacesKnown = reflectors.known();

  const reloads = reflectors.watch<KubeObject, Reload>({
    ...inScopes(RELOADS),
    strip: (raw) => {
      const reload = intern(stripReload(raw), 'apiVersion');
      return {
        ...reload,
        spec: intern(reload.spec, 'sources', 'fromSources', 'summary', 'changedBy', 'reason'),
      };
    },
    onChange: ({ object }) =>
      listener.policyTouched(`${object.metadata.namespace}/${object.spec.policy}`),
  });

  const requests = reflectors.watch<KubeObject, ReloadRequest>({
    ...inScopes(REQUESTS),
    strip: stripRequest,
    onChange: ({ object }) =>
      listener.policyTouched(`${object.metadata.namespace}/${object.spec.policy}`),
  });

  const podsByUid = new Map<string, Pod>();
  const podKind: AnalysedKind = { resource: PODS, stripAgain: (raw) => pods.stripAgain(raw) };
  const pods = reflectors.watch<RawPod, OwnedPod>({
    ...inScopes(PODS),
    after: namespacesKnown,
    strip: (raw, before) => {
      const pod = stripPod(raw, before);
      const read = (shouldAnalyse: boolean): OwnedPod =>
        shouldAnalyse ? withOtherOwner(pod, raw) : pod;
      const mayHaveOtherOwner = pod.controller !== undefined && !pod.isJob;
      if (!mayHaveOtherOwner) analysis.forget(pod.namespace, pod.uid);
      return intern<OwnedPod>(
        mayHaveOtherOwner ? analysis.strip(podKind, raw, read) : pod,
        ...SHARED_FIELDS,
      );
    },
    onChange: (change) => {
      const { kind, object } = change;
      if (kind === 'removed') analysis.forget(object.namespace, object.uid);
      if (kind === 'removed') podsByUid.delete(object.uid);
      else podsByUid.set(object.uid, object);
      if (kind === 'removed' || object.terminating || object.phase === 'ended')
        listener.podGone(object);
      if (kind !== 'removed' && object.isDetached) listener.podDetached(change.key);
      const ownerBefore = change.kind === 'changed' ? change.before.otherOwner : undefined;
      if (!isSame(ownerBefore, object.otherOwner)) listener.protectionChanged(object.namespace);
      // New labels, or another owner, may take a pod out of one policy and into another.
      const policiesAfter = concerned.selecting(object);
      const policiesOfEarlier = (before: Pod) =>
        isSelectedAlike(before, object) ? policiesAfter : concerned.selecting(before);
      const policiesBefore = change.kind === 'changed' ? policiesOfEarlier(change.before) : [];
      if (policiesBefore.length > 0 && policiesAfter.length === 0) listener.podGone(object);
      for (const key of new Set([...policiesBefore, ...policiesAfter])) listener.policyTouched(key);
    },
  });

  const nodes = reflectors.watch({
    // Nodes are cluster-scoped, so an operator that is limited to some namespaces sees none.
    ...inScopes({ apiVersion: 'v1', plural: 'nodes' }, rights.namespaces === null ? [null] : []),
    strip: stripNode,
    onChange: enqueueOnChange<Node>((change) => {
      // Node labels matter only to policies that spread a wave over nodes or zones.
      const spreading = concerned.matching(undefined, ({ spec }) =>
        spec.waves.some(({ spread }) => spread !== undefined),
      );
      const isLostOrBack =
        change.kind === 'changed' && change.before.lostAt !== change.object.lostAt;
      const onNode = isLostOrBack ? pods.list().filter(({ node }) => node === change.key) : [];
      return [...spreading, ...onNode.flatMap(concerned.selecting)];
    }),
  });

  const budgets = reflectors.watch({
    ...inScopes({ apiVersion: 'policy/v1', plural: 'poddisruptionbudgets' }),
    strip: stripBudget,
    onChange: enqueueOnChange<DisruptionBudget>((change) => {
      const { namespace } = change.object;
      const oldAndNewBudget =
        change.kind === 'changed' ? [change.before, change.object] : [change.object];
      const covered = pods
        .list(namespace)
        .filter(({ labels }) => oldAndNewBudget.some((budget) => covers(budget, labels)));
      return concerned.selectingAny(namespace, covered);
    }),
  });

  const limitRanges = reflectors.watch({
    ...inScopes({ apiVersion: 'v1', plural: 'limitranges' }),
    ifRefused: 'do without',
    strip: stripLimitRange,
    // New sidecars must fit the LimitRanges of their namespace, so a change concerns all its policies.
    onChange: enqueueOnChange<LimitRange>(({ object }) =>
      concerned.matching(object.namespace, () => true),
    ),
  });

  const quotas = reflectors.watch<KubeObject, Quota>({
    ...inScopes({ apiVersion: 'v1', plural: 'resourcequotas' }),
    ifRefused: 'do without',
    strip: stripQuota,
    onChange: enqueueOnChange<Quota>(({ key, object }) => {
      const namespace = namespaceOf(key);
      const hasHistory = reloads.list(namespace).length > 0;
      if (hasHistory && object.excessConfigMaps > 0) listener.copiesChanged(namespace);
      return concerned.matching(namespace, (policy) => hasReason(policy, 'RevisionNotKept'));
    }),
  });

  const autoscalers = reflectors.watch({
    ...inScopes({ apiVersion: 'autoscaling/v2', plural: 'horizontalpodautoscalers' }),
    ifRefused: 'do without',
    strip: stripAutoscaler,
    onChange: enqueueOnChange<ReturnType<typeof stripAutoscaler>>(({ key }) =>
      concerned.matching(namespaceOf(key), isInRollout),
    ),
  });

  /** Resolves at the next change of a Rollout's ReplicaSet, which shows that Argo is installed. */
  let signOfArgo = Promise.withResolvers<void>();
  const watchWorkloads = ({ kind, ...resource }: (typeof WORKLOADS)[number]) => {
    const analysed: AnalysedKind = { resource, stripAgain: (raw) => cache.stripAgain(raw) };
    const cache = reflectors.watch<RawWorkload, WatchedWorkload>({
      after: namespacesKnown,
      ...inScopes(resource),
      ...(kind === 'Rollout' && { nextSignOfKind: () => signOfArgo.promise }),
      ifRefused: 'do without',
      strip: (raw) =>
        analysis.strip(analysed, raw, (shouldAnalyse) => ({
          ...stripWorkload(kind, raw),
          protectable: {
            ...readProtectable(kind, raw, { shouldAnalyse }),
            namespace: raw.metadata.namespace ?? '',
          },
        })),
      onChange: enqueueOnChange((change) => {
        const { namespace, owner, protectable } = change.object;
        if (change.kind === 'removed') analysis.forget(namespace, protectable.uid);
        if (
          change.kind !== 'changed' ||
          !isSame(change.before.protectable, protectable) ||
          change.before.templateFrom !== change.object.templateFrom
        )
          listener.protectionChanged(namespace);
        // A policy that names its workload looks at no other.
        return concerned.matching(
          namespace,
          ({ spec }) => !spec.targets.workload || selects(spec.targets, { labels: {}, owner }),
        );
      }),
    });
    return cache;
  };
  /** By kind, such as `Deployment`. */
  const workloads = new Map(WORKLOADS.map((it) => [it.kind as string, watchWorkloads(it)]));

  const templates = TEMPLATES.map(({ plural }) =>
    reflectors.watch<RawTemplate, Template>({
      ...inScopes({ apiVersion: 'apps/v1', plural }),
      ifRefused: 'do without',
      strip: (raw, before) => intern(stripTemplate(raw, before), 'owner', 'labels', 'usages'),
      onChange: enqueueOnChange(({ object }) => {
        if (object.owner?.kind === 'Rollout') {
          signOfArgo.resolve();
          signOfArgo = Promise.withResolvers();
        }
        return concerned.matching(object.namespace, ({ spec }) => selects(spec.targets, object));
      }),
    }),
  );

  const versionHandlers = (kind: Source['kind']) => ({
    strip: ({ metadata }: KubeObject) =>
      (metadata.labels?.[COPY_LABEL] === undefined ? '' : KEPT_PREFIX) + metadata.resourceVersion,
    onChange: enqueueOnChange<string>(({ kind: event, key }) => {
      // The `<source>-stable` of a deleted policy may now have an old value.
      const hasStableCopy = event !== 'added' && versions[kind].get(`${key}-stable`) !== undefined;
      if (hasStableCopy) listener.copiesChanged(namespaceOf(key));
      return concerned.reading(kind, key);
    }),
  });
  /** Watches the metadata of ConfigMaps or Secrets. A cluster has many, so only one string is kept for each. */
  const watchVersions = (kind: Source['kind']): WatchCache<string> =>
    reflectors.watch<KubeObject, string>({
      ...inScopes(
        { apiVersion: 'v1', plural: kinds[kind].plural },
        watchedNamespaces(rights, kind),
      ),
      ...(kind === 'Secret' && { ifRefused: 'do without' }),
      metadataOnly: true,
      ...versionHandlers(kind),
    });

  const bindings = watchRoleBindings({
    reflectors,
    roles: boundRoles(rights),
    namespaces,
    operatorNamespace,
    onChange: (namespace) => onRightsChange(namespace),
  });
  const secretsRole = rights.usesSecrets ? rights.role : null;
  /** Null if the operator's right to Secrets is fixed. */
  const boundSecrets =
    secretsRole &&
    createSecretWatches({
      kube,
      log,
      signal,
      ...versionHandlers('Secret'),
      isBound: (namespace) => bindings.get(secretsRole, namespace)?.grantsRole === true,
      shouldBeBound: bindings.shouldBeBound,
      onSynced: listener.rightsChanged,
    });
  const onRightsChange = (namespace: string): void => {
    boundSecrets?.update(namespace);
    listener.rightsChanged(namespace);
  };
  const versions: Record<Source['kind'], Pick<WatchCache<string>, 'get' | 'health'>> = {
    ConfigMap: watchVersions('ConfigMap'),
    Secret: boundSecrets ?? watchVersions('Secret'),
  };

  const classes: WatchCache<ClassEntry> = reflectors.watch({
    ...CLASS_WATCH,
    onChange: ({ key }) => {
      const members = concerned.matching(
        undefined,
        ({ metadata }) => namespaces.get(metadata.namespace)?.fleet.name === key,
      );
      for (const member of members) listener.policyTouched(member);
      for (const policy of inheritAgain(policies.list(), key, classes.get)) {
        listener.policyTouched(keyOf(policy));
        listener.protectionChanged(policy.metadata.namespace);
      }
    },
  });

  // This watch starts last, so that a policy's pods and its class are known before the policy is.
  const policies: WatchCache<PolicyEntry> = reflectors.watchLast<
    KubeObject,
    PolicyEntry & { readonly uid: string }
  >({
    ...inScopes(POLICIES),
    strip: (raw, before) => {
      const entry = readPolicy(raw, before, policies.list, classes.get);
      const { namespace, name, uid } = raw.metadata;
      if (entry.kind === 'unreadable') {
        // The API server validates each policy, so the CRD of another version must have accepted this one.
        log.error(
          { namespace, policy: name, message: entry.message },
          'policy is not understood by this version, and left alone',
        );
        return { ...entry, uid };
      }
      const policy = intern(entry.policy, 'apiVersion');
      return {
        ...entry,
        policy: { ...policy, spec: intern(policy.spec, 'handle', 'waves', 'gates', 'trigger') },
        uid,
      };
    },
    onChange: (change) => {
      const { kind, key, object } = change;
      analysis.update(namespaceOf(key));
      if (kind !== 'changed' || protectionInputOf(change.before) !== protectionInputOf(object))
        listener.protectionChanged(namespaceOf(key));
      if (kind === 'changed' && mayNeedFewerCopies(change.before, object))
        listener.copiesChanged(namespaceOf(key));
      const neighbours = [
        ...concerned.comparingVerdicts(change),
        ...concerned.awaitingTurn(change),
      ];
      for (const neighbour of neighbours) listener.policyTouched(neighbour);
      if (kind === 'removed') return listener.policyGone(key, object.uid);
      if (kind === 'added' || !isSame(targetsOf(change.before), targetsOf(object)))
        listener.policySelects(key);
      listener.policyTouched(key);
    },
  });

  const stores = { policies, reloads, requests, pods, nodes, budgets, limitRanges };
  return {
    stores,
    podsByUid,
    analysis,
    namespaces,
    autoscalers,
    quotas,
    workloads,
    templates,
    versions,
    bindings,
    boundSecrets,
    classes,
    reflectors,
    concerned,
  };
}

function stripNamespace(raw: { readonly metadata: Metadata }, excluded: readonly string[] = []) {
  const isExcluded = excluded.includes(raw.metadata.name ?? '');
  const metadata: Metadata = isExcluded ? { ...raw.metadata, labels: {} } : raw.metadata;
  const className = classOfNamespace(metadata);
  return {
    name: metadata.name ?? '',
    freeze: freezeIn(metadata.annotations),
    isLabelled: hasOptInLabel(metadata.labels),
    isOff: isSwitchedOff(metadata.labels),
    bindingClass: bindingClassOf(metadata),
    className,
    fleet: readFleetLabels(metadata.labels),
    isUnprotectedOnPurpose: metadata.labels?.[PROTECT_LABEL] === 'false',
  };
}

function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

function isSelectedAlike(a: Pod, b: Pod): boolean {
  return (
    a.owner?.key === b.owner?.key &&
    a.controllerUid === b.controllerUid &&
    isSame(a.labels, b.labels)
  );
}

/** The parts of a policy that decide about generated policies. Most writes of the status change none of them. */
function protectionInputOf(entry: PolicyEntry): string {
  if (entry.kind !== 'policy') return '';
  const { generation, ownerReferences } = entry.policy.metadata;
  const { deliveries, sourceRevision, stableRevision, memory } = entry.policy.status ?? {};
  const rollout = [
    hasLeft(entry.policy),
    isInRollout(entry.policy),
    sourceRevision === stableRevision,
  ];
  return JSON.stringify([generation, ownerReferences?.[0]?.uid, deliveries, memory?.harm, rollout]);
}

function mayNeedFewerCopies(before: PolicyEntry, after: PolicyEntry): boolean {
  const needsOf = (entry: PolicyEntry) => {
    const { revisions, sourceRevision, observedGeneration } = policyIn(entry)?.status ?? {};
    return [revisions, sourceRevision, observedGeneration];
  };
  const hadCopies = policyIn(before)?.status?.revisions !== undefined;
  return hadCopies && !isSame(needsOf(before), needsOf(after));
}

function targetsOf(entry: PolicyEntry): object {
  return entry.kind === 'policy' ? entry.policy.spec.targets : {};
}
