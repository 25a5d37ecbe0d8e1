/** One function for each kind of object that the operator watches: what is kept of it, and which policies a change of it concerns. */

import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Source } from '../../../crds/source.ts';
import { hasLeft } from '../../../lib/inject/claim.ts';
import { type Interner, keyOf } from '../../../lib/kube/cache.ts';
import {
  covers,
  type DisruptionBudget,
  type LimitRange,
  type RawBudget,
  type RawLimitRange,
  stripBudget,
  stripLimitRange,
} from '../../../lib/kube/namespace-limits.ts';
import { NAMESPACES, pathIn, PODS, POLICIES, RELOADS, type Resource, type KubeObject, type Labels } from '../../../lib/kube/client.ts';
import { INJECT_LABEL, PROTECT_LABEL } from '../../../lib/kube/pod-marks.ts';
import { type Pod, type RawPod, stripPod, withScheduledAt } from '../../../lib/kube/pods.ts';
import { selects } from '../../../lib/kube/selector.ts';
import {
  type RawTemplate,
  type RawWorkload,
  stripTemplate,
  stripWorkload,
  type Template,
  TEMPLATES,
  type Workload,
  WORKLOADS,
} from '../../../lib/kube/workloads.ts';
import type { Log } from '../../../lib/process/process.ts';
import { classOfNamespace, type Protectable, type RawProtectable, readProtectable } from '../../../lib/policy/protection.ts';
import { freezeIn } from '../../../lib/policy/planned-policy.ts';
import { stripReload } from '../../observe/actions-and-requests.ts';
import { KEPT_LABEL } from '../../../lib/sources/revisions.ts';
import { kinds } from '../../../lib/sources/source-kinds.ts';
import type { ConcernedPolicies } from './concerned-policies.ts';
import { CLASS_WATCH, type ClassEntry, inheritAgain, type PolicyEntry, readPolicy } from '../../../lib/policy/read-policy.ts';
import type { Scope, Reflectors, WatchCache } from '../../../lib/kube/reflector-group.ts';
import { watchedNamespaces, type Rights } from '../../observe/rights.ts';

/** The leader's callbacks for changes in the cluster. `key` is `namespace/name`. */
export type Listener = {
  /** The policy needs a reconcile. */
  readonly policyTouched: (key: string) => void;
  /** The policy is new, or selects other pods than before. */
  readonly policySelects: (key: string) => void;
  readonly policyGone: (key: string, uid: string) => void;
  /** The namespace may need other generated policies. */
  readonly protectionChanged: (namespace: string) => void;
  /** The pod is gone or has ended, or no policy selects it any more. */
  readonly podGone: (pod: Pod) => void;
  /** The operator has taken the pod out of its ReplicaSet. */
  readonly podDetached: (key: string) => void;
  /** A freeze of that Namespace begins, ends, or has another reason. */
  readonly freezeChanged: (namespace: string) => void;
};

export type Watching = {
  readonly reflectors: Reflectors;
  readonly concerned: ConcernedPolicies;
  readonly listener: Listener;
  readonly rights: Rights;
  /** Interns the named fields of an object: equal values share one copy in memory. */
  readonly intern: Interner;
  readonly log: Log;
};

export function watchReloads({ reflectors, listener, rights, intern }: Watching): WatchCache<Reload> {
  return reflectors.watch<KubeObject, Reload>({
    ...watchOptionsFor(RELOADS, watchedNamespaces(rights)),
    strip: (raw) => {
      const reload = intern(stripReload(raw), 'apiVersion');
      return { ...reload, spec: intern(reload.spec, 'sources', 'fromSources', 'changedBy', 'because') };
    },
    onChange: ({ object }) => listener.policyTouched(`${object.metadata.namespace}/${object.spec.policy}`),
  });
}

/** Fields that are usually equal in all pods of a workload. */
const SHARED_FIELDS = [
  'labels',
  'node',
  'owner',
  'templateHash',
  'refersTo',
  'startsOn',
  'optional',
  'variables',
  'unpinnable',
  'leftOut',
  'users',
] as const;

/** Watches pods, and keeps the index `byUid` up to date. */
export function watchPods(
  { reflectors, concerned, listener, rights, intern }: Watching,
  byUid: Map<string, Pod>,
  isTraced: boolean,
): WatchCache<Pod> {
  return reflectors.watch<RawPod, Pod>({
    ...watchOptionsFor(PODS, watchedNamespaces(rights)),
    strip: (raw, before) => intern(isTraced ? withScheduledAt(stripPod(raw, before), raw) : stripPod(raw, before), ...SHARED_FIELDS),
    onChange: (change) => {
      const { kind, object } = change;
      if (kind === 'removed') byUid.delete(object.uid);
      else byUid.set(object.uid, object);
      if (kind === 'removed' || object.terminating || object.phase === 'ended') listener.podGone(object);
      if (kind !== 'removed' && object.isDetached) listener.podDetached(change.key);
      // New labels, or another owner, may take a pod out of one policy and into another.
      const policiesAfter = concerned.selecting(object);
      const policiesBefore =
        change.kind !== 'changed' ? [] : isSelectedAlike(change.before, object) ? policiesAfter : concerned.selecting(change.before);
      if (policiesBefore.length > 0 && policiesAfter.length === 0) listener.podGone(object);
      for (const key of new Set([...policiesBefore, ...policiesAfter])) listener.policyTouched(key);
    },
  });
}

type Namespace = {
  readonly freeze: string | null;
  readonly isLabelled: boolean;
  readonly className: string | null;
  readonly isOptedOut: boolean;
};
const DEFAULT_NAMESPACE_STATE: Namespace = { freeze: null, isLabelled: false, className: null, isOptedOut: false };

/** `operatorNamespace` is the operator's namespace. It is always watched, because a freeze on it applies to the whole cluster. */
export function watchNamespaces({ reflectors, listener, rights }: Watching, operatorNamespace: string): WatchCache<Namespace> {
  return reflectors.watch<KubeObject, Namespace>({
    name: NAMESPACES.plural,
    in: rights.namespaces === null ? [null] : [...new Set([operatorNamespace, ...rights.namespaces])],
    at: (name) => ({ path: pathIn(NAMESPACES, null), ...(name !== null && { query: { fieldSelector: `metadata.name=${name}` } }) }),
    ifRefused: 'wait',
    metadataOnly: true,
    strip: ({ metadata }) => {
      const className = classOfNamespace(metadata);
      return {
        freeze: freezeIn(metadata.annotations),
        isLabelled: metadata.labels?.[INJECT_LABEL] === 'true' || className !== null,
        className,
        isOptedOut: metadata.labels?.[PROTECT_LABEL] === 'false',
      };
    },
    onChange: (change) => {
      const before = change.kind === 'changed' ? change.before : DEFAULT_NAMESPACE_STATE;
      if (!isSame(change.object, before)) listener.freezeChanged(change.key);
      if (change.object.className !== before.className) listener.protectionChanged(change.key);
    },
  });
}

/** Nodes are cluster-scoped, so an operator that is limited to some namespaces sees none. */
export function watchNodes({ reflectors, concerned, listener, rights }: Watching): WatchCache<Labels> {
  return reflectors.watch<KubeObject, Labels>({
    ...watchOptionsFor({ apiVersion: 'v1', plural: 'nodes' }, rights.namespaces === null ? [null] : []),
    metadataOnly: true,
    strip: ({ metadata }) => metadata.labels ?? {},
    onChange: (change) => {
      if (change.kind === 'changed' && isSame(change.before, change.object)) return;
      // Node labels matter only to policies that spread a wave over nodes or zones.
      const spreading = concerned.matching(undefined, ({ spec }) => spec.waves.some(({ spread }) => spread !== undefined));
      for (const key of spreading) listener.policyTouched(key);
    },
  });
}

export function watchBudgets({ reflectors, concerned, listener, rights }: Watching, pods: WatchCache<Pod>): WatchCache<DisruptionBudget> {
  return reflectors.watch<RawBudget, DisruptionBudget>({
    ...watchOptionsFor({ apiVersion: 'policy/v1', plural: 'poddisruptionbudgets' }, watchedNamespaces(rights)),
    strip: stripBudget,
    onChange: (change) => {
      const { kind, object } = change;
      if (kind === 'changed' && isSame(change.before, object)) return;
      const oldAndNewBudget = kind === 'changed' ? [change.before, object] : [object];
      const covered = pods.list(object.namespace).filter(({ labels }) => oldAndNewBudget.some((budget) => covers(budget, labels)));
      for (const key of concerned.selectingAny(object.namespace, covered)) listener.policyTouched(key);
    },
  });
}

/** New sidecars must fit the LimitRanges of their namespace, so a change concerns all its policies. */
export function watchLimitRanges({ reflectors, concerned, listener, rights }: Watching): WatchCache<LimitRange> {
  return reflectors.watch<RawLimitRange, LimitRange>({
    ...watchOptionsFor({ apiVersion: 'v1', plural: 'limitranges' }, watchedNamespaces(rights)),
    ifRefused: 'do without',
    strip: stripLimitRange,
    onChange: (change) => {
      if (change.kind === 'changed' && isSame(change.before, change.object)) return;
      for (const key of concerned.matching(change.object.namespace, () => true)) listener.policyTouched(key);
    },
  });
}

export type WatchedWorkload = Workload & { readonly protectable: Protectable & { readonly namespace: string } };

/** Returns one watch for each kind, such as `Deployment`. */
export function watchWorkloads({ reflectors, concerned, listener, rights }: Watching): ReadonlyMap<string, WatchCache<WatchedWorkload>> {
  return new Map(
    WORKLOADS.map(({ kind, plural }) => [
      kind as string,
      reflectors.watch<RawWorkload & RawProtectable, WatchedWorkload>({
        ...watchOptionsFor({ apiVersion: 'apps/v1', plural }, watchedNamespaces(rights)),
        ifRefused: 'do without',
        strip: (raw) => ({
          ...stripWorkload(kind, raw),
          protectable: { ...readProtectable(kind, raw), namespace: raw.metadata.namespace ?? '' },
        }),
        onChange: (change) => {
          if (change.kind === 'changed' && isSame(change.before, change.object)) return;
          if (change.kind !== 'changed' || !isSame(change.before.protectable, change.object.protectable))
            listener.protectionChanged(change.object.namespace);
          // A policy that names its workload looks at no other.
          const isConcerned = ({ spec: { targets } }: ReloadPolicy) =>
            targets.workload === undefined || selects(targets, { labels: {}, owner: change.object.owner });
          for (const key of concerned.matching(change.object.namespace, isConcerned)) listener.policyTouched(key);
        },
      }),
    ]),
  );
}

export function watchTemplates({ reflectors, concerned, listener, rights, intern }: Watching): readonly WatchCache<Template>[] {
  return TEMPLATES.map(({ plural }) =>
    reflectors.watch<RawTemplate, Template>({
      ...watchOptionsFor({ apiVersion: 'apps/v1', plural }, watchedNamespaces(rights)),
      ifRefused: 'do without',
      strip: (raw, before) => intern(stripTemplate(raw, before), 'labels', 'places'),
      onChange: (change) => {
        const { kind, object } = change;
        if (kind === 'changed' && isSame(change.before, object)) return;
        const selecting = concerned.matching(object.namespace, ({ spec }) => selects(spec.targets, object));
        for (const key of selecting) listener.policyTouched(key);
      },
    }),
  );
}

/** The prefix of the stored resourceVersion if the object has KEPT_LABEL. That label is on every object that the operator stores. */
const KEPT_PREFIX = '+';

/** Watches the metadata of ConfigMaps or Secrets. A cluster has many, so only one string is kept for each. */
export function watchVersions({ reflectors, concerned, listener, rights }: Watching, kind: Source['kind']) {
  const copy = reflectors.watch<KubeObject, string>({
    ...watchOptionsFor({ apiVersion: 'v1', plural: kinds[kind].plural }, watchedNamespaces(rights, kind)),
    ...(kind === 'Secret' && { ifRefused: 'do without' }),
    metadataOnly: true,
    strip: ({ metadata }) => (metadata.labels?.[KEPT_LABEL] === undefined ? '' : KEPT_PREFIX) + metadata.resourceVersion,
    onChange: ({ key }) => {
      for (const policy of concerned.reading(kind, key)) listener.policyTouched(policy);
    },
  });
  const find = (namespace: string, name: string) => copy.get(`${namespace}/${name}`);
  return {
    copy,
    versionOf: (namespace: string, name: string) => find(namespace, name)?.replace(KEPT_PREFIX, '') ?? null,
    isMarked: (namespace: string, name: string) => find(namespace, name)?.startsWith(KEPT_PREFIX) === true,
  };
}

/** This watch starts last, so that a policy's pods and its class are known before the policy is. */
export function watchPolicies({ reflectors, listener, rights, intern, log }: Watching) {
  const classes: WatchCache<ClassEntry> = reflectors.watch({
    ...CLASS_WATCH,
    onChange: ({ key }) => {
      for (const policy of inheritAgain(policies.list(), key, classes.get)) {
        listener.policyTouched(keyOf(policy));
        listener.protectionChanged(policy.metadata.namespace);
      }
    },
  });
  const policies: WatchCache<PolicyEntry> = reflectors.watchLast<KubeObject, PolicyEntry & { readonly uid: string }>({
    ...watchOptionsFor(POLICIES, watchedNamespaces(rights)),
    strip: (raw, before) => {
      const entry = readPolicy(raw, before, policies.list, classes.get);
      const { namespace, name, uid } = raw.metadata;
      if (entry.kind === 'unreadable') {
        // The API server validates each policy, so the CRD of another version must have accepted this one.
        log.error({ namespace, policy: name, message: entry.message }, 'policy is not understood by this version, and left alone');
        return { ...entry, uid };
      }
      const policy = intern(entry.policy, 'apiVersion');
      return { ...entry, policy: { ...policy, spec: intern(policy.spec, 'handle', 'waves', 'gates', 'trigger') }, uid };
    },
    onChange: (change) => {
      const { kind, key, object } = change;
      if (kind !== 'changed' || protectionInputOf(change.before) !== protectionInputOf(object))
        listener.protectionChanged(key.slice(0, key.indexOf('/')));
      if (kind === 'removed') return listener.policyGone(key, object.uid);
      if (kind === 'added' || !isSame(targetsOf(change.before), targetsOf(object))) listener.policySelects(key);
      listener.policyTouched(key);
    },
  });
  return { policies, classes };
}

/** The options for one watch in each scope. A scope is a namespace, or null for the whole cluster. */
function watchOptionsFor(resource: Resource, scopes: readonly Scope[]) {
  return { name: resource.plural, in: scopes, at: (scope: Scope) => ({ path: pathIn(resource, scope) }) };
}

function isSame(a: object, b: object): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

function isSelectedAlike(a: Pod, b: Pod): boolean {
  return a.owner === b.owner && isSame(a.labels, b.labels);
}

/** The parts of a policy that decide about generated policies. Most writes of the status change none of them. */
function protectionInputOf(entry: PolicyEntry): string {
  if (entry.kind !== 'policy') return '';
  const { generation, ownerReferences } = entry.policy.metadata;
  return `${generation} ${ownerReferences?.[0]?.uid} ${hasLeft(entry.policy)}`;
}

function targetsOf(entry: PolicyEntry): object {
  return entry.kind === 'policy' ? entry.policy.spec.targets : {};
}
