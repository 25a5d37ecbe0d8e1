/** One function for each kind of object that the operator watches: what is kept of it, and which policies a change of it concerns. */

import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Source } from '../../../crds/source.ts';
import { replacesPods } from '../../../lib/inject/claim.ts';
import type { Interner } from '../../../lib/kube/cache.ts';
import {
  covers,
  type DisruptionBudget,
  type LimitRange,
  type RawBudget,
  type RawLimitRange,
  stripBudget,
  stripLimitRange,
} from '../../../lib/kube/namespace-limits.ts';
import { pathIn, POLICIES, RELOADS, type Resource } from '../../../lib/kube/paths.ts';
import { INJECT_LABEL } from '../../../lib/kube/pod-marks.ts';
import { type Pod, type RawPod, stripPod, withScheduledAt } from '../../../lib/kube/pods.ts';
import type { Copy } from '../../../lib/kube/reflector.ts';
import { matches } from '../../../lib/kube/selector.ts';
import type { KubeObject } from '../../../lib/kube/watch-events.ts';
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
import { freezeIn } from '../../../lib/policy/windows.ts';
import { stripReload } from '../../observe/actions-and-requests.ts';
import { KEPT_LABEL } from '../../../lib/sources/revisions.ts';
import { kinds } from '../../../lib/sources/source-kinds.ts';
import type { ConcernedPolicies } from './concerned-policies.ts';
import { type PolicyEntry, readPolicy } from '../../../lib/policy/read-policy.ts';
import type { Scope, Reflectors } from '../../../lib/kube/reflectors.ts';
import { watchedNamespaces, type Rights } from '../../observe/rights.ts';

/** The leader's callbacks for changes in the cluster. `key` is `namespace/name`. */
export type Listener = {
  readonly policyTouched: (key: string) => void;
  /** The policy is new, or selects other pods than before. */
  readonly policySelects: (key: string) => void;
  readonly policyGone: (key: string, uid: string) => void;
  /** No policy selects the pod any more. */
  readonly podUnclaimed: (pod: Pod) => void;
  readonly podGone: (pod: Pod) => void;
  /** The pod is detached from its ReplicaSet, or waits for the first pod of its release. */
  readonly podDetachedOrHeld: (key: string) => void;
  /** A freeze of that Namespace begins, ends, or has another reason. */
  readonly freezeChanged: (namespace: string) => void;
};

export type Watching = {
  readonly reflectors: Reflectors;
  readonly concerned: ConcernedPolicies;
  readonly listener: Listener;
  readonly rights: Rights;
  /** Shares equal fields between objects, to save memory. */
  readonly once: Interner;
  readonly log: Log;
};

export type Labels = Readonly<Record<string, string>>;
type Metadata = KubeObject & { readonly metadata: { readonly annotations?: Labels; readonly labels?: Labels } };

export function watchReloads({ reflectors, listener, rights, once }: Watching): Copy<Reload> {
  return reflectors.watch<KubeObject, Reload>({
    ...listed(RELOADS, watchedNamespaces(rights)),
    strip: (raw) => {
      const reload = once(stripReload(raw), 'apiVersion');
      return { ...reload, spec: once(reload.spec, 'sources', 'fromSources', 'changedBy', 'because') };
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
  { reflectors, concerned, listener, rights, once }: Watching,
  byUid: Map<string, Pod>,
  isTraced: boolean,
): Copy<Pod> {
  return reflectors.watch<RawPod, Pod>({
    ...listed({ apiVersion: 'v1', plural: 'pods' }, watchedNamespaces(rights)),
    strip: (raw, before) => once(isTraced ? withScheduledAt(stripPod(raw, before), raw) : stripPod(raw, before), ...SHARED_FIELDS),
    onChange: (change) => {
      const { kind, object } = change;
      if (kind === 'removed') byUid.delete(object.uid);
      else byUid.set(object.uid, object);
      if (kind === 'removed' || object.terminating || object.phase === 'ended') listener.podGone(object);
      if (kind !== 'removed' && (object.isDetached || object.isHeld)) listener.podDetachedOrHeld(change.key);
      // New labels may take a pod out of one policy and into another.
      const after = concerned.selecting(object);
      const before =
        change.kind !== 'changed' ? [] : isSame(change.before.labels, object.labels) ? after : concerned.selecting(change.before);
      if (before.length > 0 && after.length === 0) listener.podUnclaimed(object);
      for (const key of new Set([...before, ...after])) listener.policyTouched(key);
    },
  });
}

type Namespace = { readonly freeze: string | null; readonly isLabelled: boolean };
const UNMARKED: Namespace = { freeze: null, isLabelled: false };
const NAMESPACES = { apiVersion: 'v1', plural: 'namespaces' };

/** `own` is the operator's namespace. It is always watched, because a freeze on it applies to the whole cluster. */
export function watchNamespaces({ reflectors, listener, rights }: Watching, own: string): Copy<Namespace> {
  return reflectors.watch<Metadata, Namespace>({
    name: NAMESPACES.plural,
    in: rights.namespaces === null ? [null] : [...new Set([own, ...rights.namespaces])],
    at: (name) => ({ path: pathIn(NAMESPACES, null), ...(name !== null && { query: { fieldSelector: `metadata.name=${name}` } }) }),
    ifRefused: 'wait',
    metadataOnly: true,
    strip: ({ metadata }) => ({ freeze: freezeIn(metadata.annotations), isLabelled: metadata.labels?.[INJECT_LABEL] === 'true' }),
    onChange: (change) => {
      const before = change.kind === 'changed' ? change.before : UNMARKED;
      if (!isSame(change.object, before)) listener.freezeChanged(change.key);
    },
  });
}

/** Nodes are cluster-scoped, so an operator that is limited to some namespaces sees none. */
export function watchNodes({ reflectors, concerned, listener, rights }: Watching): Copy<Labels> {
  return reflectors.watch<Metadata, Labels>({
    ...listed({ apiVersion: 'v1', plural: 'nodes' }, rights.namespaces === null ? [null] : []),
    metadataOnly: true,
    strip: ({ metadata }) => metadata.labels ?? {},
    onChange: (change) => {
      if (change.kind === 'changed' && isSame(change.before, change.object)) return;
      const spreading = concerned.matching(undefined, ({ spec }) => spec.waves.some(({ spread }) => spread !== undefined));
      for (const key of spreading) listener.policyTouched(key);
    },
  });
}

export function watchBudgets({ reflectors, concerned, listener, rights }: Watching, pods: Copy<Pod>): Copy<DisruptionBudget> {
  return reflectors.watch<RawBudget, DisruptionBudget>({
    ...listed({ apiVersion: 'policy/v1', plural: 'poddisruptionbudgets' }, watchedNamespaces(rights)),
    strip: stripBudget,
    onChange: (change) => {
      const { kind, object } = change;
      if (kind === 'changed' && isSame(change.before, object)) return;
      const states = kind === 'changed' ? [change.before, object] : [object];
      const covered = pods.list(object.namespace).filter(({ labels }) => states.some((budget) => covers(budget, labels)));
      for (const key of concerned.selectingAny(object.namespace, covered)) listener.policyTouched(key);
    },
  });
}

/** New sidecars must fit the LimitRanges of their namespace, so a change concerns all its policies. */
export function watchLimitRanges({ reflectors, concerned, listener, rights }: Watching): Copy<LimitRange> {
  return reflectors.watch<RawLimitRange, LimitRange>({
    ...listed({ apiVersion: 'v1', plural: 'limitranges' }, watchedNamespaces(rights)),
    ifRefused: 'do without',
    strip: stripLimitRange,
    onChange: (change) => {
      if (change.kind === 'changed' && isSame(change.before, change.object)) return;
      for (const key of concerned.matching(change.object.namespace, () => true)) listener.policyTouched(key);
    },
  });
}

/** Returns one watch for each kind, such as `Deployment`. */
export function watchWorkloads({ reflectors, concerned, listener, rights }: Watching): ReadonlyMap<string, Copy<Workload>> {
  return new Map(
    WORKLOADS.map(({ kind, plural }) => [
      kind as string,
      reflectors.watch<RawWorkload, Workload>({
        ...listed({ apiVersion: 'apps/v1', plural }, watchedNamespaces(rights)),
        ifRefused: 'do without',
        strip: (raw) => stripWorkload(kind, raw),
        onChange: (change) => {
          if (change.kind === 'changed' && isSame(change.before, change.object)) return;
          // A workload that can make no pods concerns every policy: the sidecar may be the cause.
          const isStuckAnew = change.object.stuck !== (change.kind === 'changed' ? change.before.stuck : null);
          const isConcerned = (policy: ReloadPolicy) => isStuckAnew || replacesPods(policy);
          for (const key of concerned.matching(change.object.namespace, isConcerned)) listener.policyTouched(key);
        },
      }),
    ]),
  );
}

export function watchTemplates({ reflectors, concerned, listener, rights, once }: Watching): readonly Copy<Template>[] {
  return TEMPLATES.map(({ plural }) =>
    reflectors.watch<RawTemplate, Template>({
      ...listed({ apiVersion: 'apps/v1', plural }, watchedNamespaces(rights)),
      ifRefused: 'do without',
      strip: (raw, before) => once(stripTemplate(raw, before), 'labels'),
      onChange: (change) => {
        const { kind, object } = change;
        if (kind === 'removed' || (kind === 'changed' && isSame(change.before, object))) return;
        const selecting = concerned.matching(object.namespace, ({ spec }) => matches(spec.targets.selector, object.labels));
        for (const key of selecting) listener.policyTouched(key);
      },
    }),
  );
}

/** The prefix of the stored resourceVersion if the object has KEPT_LABEL. */
const MARK = '+';

export type Versions = {
  readonly copy: Copy<string>;
  /** The object's resourceVersion, or null if it does not exist. */
  readonly versionOf: (namespace: string, name: string) => string | null;
  /** Whether the object exists and has KEPT_LABEL. */
  readonly isMarked: (namespace: string, name: string) => boolean;
};

/** Watches the metadata of ConfigMaps or Secrets. A cluster has many, so only one string is kept for each. */
export function watchVersions({ reflectors, concerned, listener, rights }: Watching, kind: Source['kind']): Versions {
  const copy = reflectors.watch<KubeObject, string>({
    ...listed({ apiVersion: 'v1', plural: kinds[kind].plural }, watchedNamespaces(rights, kind)),
    ...(kind === 'Secret' && { ifRefused: 'do without' }),
    metadataOnly: true,
    strip: ({ metadata }) => (metadata.labels?.[KEPT_LABEL] === undefined ? '' : MARK) + metadata.resourceVersion,
    onChange: ({ key }) => {
      for (const policy of concerned.reading(kind, key)) listener.policyTouched(policy);
    },
  });
  const find = (namespace: string, name: string) => copy.get(`${namespace}/${name}`);
  return {
    copy,
    versionOf: (namespace, name) => find(namespace, name)?.replace(MARK, '') ?? null,
    isMarked: (namespace, name) => find(namespace, name)?.startsWith(MARK) === true,
  };
}

/** This watch starts last, so that a policy's pods are known before the policy is. */
export function watchPolicies({ reflectors, listener, rights, once, log }: Watching): Copy<PolicyEntry> {
  const policies: Copy<PolicyEntry> = reflectors.watchLast<KubeObject, PolicyEntry & { readonly uid: string }>({
    ...listed(POLICIES, watchedNamespaces(rights)),
    strip: (raw, before) => {
      const entry = readPolicy(raw, before, policies.list);
      const { namespace, name, uid } = raw.metadata;
      if (entry.kind === 'unreadable') {
        // The API server validates each policy, so the CRD of another version must have accepted this one.
        log.error({ namespace, policy: name, message: entry.message }, 'policy is not understood by this version, and left alone');
        return { ...entry, uid };
      }
      const policy = once(entry.policy, 'apiVersion');
      return { ...entry, policy: { ...policy, spec: once(policy.spec, 'handle', 'waves', 'gates', 'trigger') }, uid };
    },
    onChange: (change) => {
      const { kind, key, object } = change;
      if (kind === 'removed') return listener.policyGone(key, object.uid);
      if (kind === 'added' || !isSame(selectorOf(change.before), selectorOf(object))) listener.policySelects(key);
      listener.policyTouched(key);
    },
  });
  return policies;
}

function listed(resource: Resource, scopes: readonly Scope[]) {
  return { name: resource.plural, in: scopes, at: (scope: Scope) => ({ path: pathIn(resource, scope) }) };
}

function isSame(a: object, b: object): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

function selectorOf(entry: PolicyEntry): object {
  return entry.kind === 'policy' ? entry.policy.spec.targets.selector : {};
}
