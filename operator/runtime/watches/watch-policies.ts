/** Watches our own kinds: policies, classes, Reloads and requests. */

import type { Reload } from '../../../crds/reload.ts';
import type { ReloadRequest } from '../../../crds/reload-request.ts';
import { hasLeft } from '../../../lib/inject/claim.ts';
import { keyOf, namespaceOf } from '../../../lib/kube/cache.ts';
import { type KubeObject, POLICIES, RELOADS, REQUESTS } from '../../../lib/kube/client.ts';
import type { WatchCache } from '../../../lib/kube/reflector-group.ts';
import { listRevoked } from '../../../lib/model/source-table.ts';
import { holdsPipelines } from '../../../lib/policy/join-application.ts';
import { stripReload } from '../../../lib/policy/policy-reloads.ts';
import { isInRollout } from '../../../lib/policy/protection.ts';
import {
  CLASS_WATCH,
  type ClassEntry,
  inheritAgain,
  type PolicyEntry,
  policyIn,
  readPolicy,
} from '../../../lib/policy/read-policy.ts';
import { createClassRestorer } from '../../act/restore-class.ts';
import { stripRequest } from '../../observe/policies/actions-and-requests.ts';
import type { WatchedNamespace } from './watch-namespaces.ts';
import { type Analysis, isSame, type WatchTools } from './watch-tools.ts';

export function watchReloads(tools: WatchTools) {
  const { listener, reflectors, intern, inScopes } = tools;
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
  return { reloads, requests };
}

export function watchPolicies(
  tools: WatchTools,
  analysis: Analysis,
  namespaces: WatchCache<WatchedNamespace>,
) {
  const { log, listener, reflectors, concerned, intern, inScopes } = tools;
  const restorer = createClassRestorer(tools);
  const classes: WatchCache<ClassEntry> = reflectors.watch({
    ...CLASS_WATCH,
    strip: (raw: KubeObject) => {
      restorer.remember(raw);
      return CLASS_WATCH.strip(raw);
    },
    onChange: ({ kind, key }) => {
      if (kind === 'removed') restorer.onRemoved(key);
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
        // The API server validates each policy, so the CRD of another version must have accepted
        // this one.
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
  return { classes, policies };
}

/**
 * The parts of a policy that decide about generated policies. Most writes of the status change none
 * of them.
 */
function protectionInputOf(entry: PolicyEntry): string {
  if (entry.kind !== 'policy') return '';
  const { generation, ownerReferences, labels, annotations } = entry.policy.metadata;
  const { deliveries, sourceRevision, stableRevision, memory } = entry.policy.status ?? {};
  const rollout = [
    hasLeft(entry.policy),
    isInRollout(entry.policy),
    sourceRevision === stableRevision,
  ];
  const owner = [ownerReferences?.[0]?.uid, labels, annotations, holdsPipelines(entry.policy)];
  return JSON.stringify([generation, owner, deliveries, memory?.harm, rollout]);
}

function mayNeedFewerCopies(before: PolicyEntry, after: PolicyEntry): boolean {
  const needsOf = (entry: PolicyEntry) => {
    const status = policyIn(entry)?.status ?? {};
    return [
      status.revisions,
      status.sourceRevision,
      status.observedGeneration,
      listRevoked(status),
    ];
  };
  const hadCopies = policyIn(before)?.status?.revisions !== undefined;
  return hadCopies && !isSame(needsOf(before), needsOf(after));
}

function targetsOf(entry: PolicyEntry): object {
  return entry.kind === 'policy' ? entry.policy.spec.targets : {};
}
