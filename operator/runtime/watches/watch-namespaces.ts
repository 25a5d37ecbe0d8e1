/** Watches the labels and annotations by which a namespace opts in, freezes or joins a fleet. */

import type { Change } from '../../../lib/kube/cache.ts';
import { type Metadata, NAMESPACES, pathIn } from '../../../lib/kube/client.ts';
import type { WatchCache } from '../../../lib/kube/reflector-group.ts';
import { readFleetLabels } from '../../../lib/policy/fleet-membership.ts';
import { freezeIn } from '../../../lib/policy/planned-policy.ts';
import {
  bindingClassOf,
  classOfNamespace,
  type NamespaceClasses,
} from '../../../lib/policy/protection.ts';
import {
  DELIVERY_ANNOTATION,
  hasOptInLabel,
  isSwitchedOff,
  PROTECT_LABEL,
} from '../../../lib/workloads/pod-marks.ts';
import { type Analysis, isSame, type WatchTools } from './watch-tools.ts';

export type WatchedNamespace = ReturnType<typeof stripNamespace>;

const DEFAULT_NAMESPACE_STATE = stripNamespace({ metadata: {} });

export function watchNamespaces(
  tools: WatchTools,
  analysis: Analysis,
  onRightsChange: (namespace: string) => void,
) {
  const { rights, listener, reflectors, namespace: operatorNamespace } = tools;
  const namespaces: WatchCache<WatchedNamespace> = reflectors.watch({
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
    onChange: (change: Change<WatchedNamespace>) => {
      const before = change.kind === 'changed' ? change.before : DEFAULT_NAMESPACE_STATE;
      if (isSame(change.object, { ...before, name: change.key })) return;
      if (change.object.isLabelled !== before.isLabelled) onRightsChange(change.key);
      analysis.update(change.key);
      listener.freezeChanged(change.key);
      listener.protectionChanged(change.key);
    },
  });
  return namespaces;
}

/** A Namespace that the watch does not have counts as one without labels and annotations. */
export function createNamespaceQueries(namespaces: WatchCache<WatchedNamespace>) {
  const find = (name: string) => namespaces.get(name) ?? DEFAULT_NAMESPACE_STATE;
  return {
    /** The reason for a namespace's freeze, or null, by the namespace's name. */
    freezes: { get: (name: string) => namespaces.get(name)?.freeze },
    /** Whether the Namespace has opted in. */
    isLabelled: (name: string) => find(name).isLabelled,
    isOff: (name: string) => find(name).isOff,
    isUnprotectedOnPurpose: (name: string) => find(name).isUnprotectedOnPurpose,
    bindingClassIn: (name: string) => find(name).bindingClass,
    deliveryIn: (name: string) => find(name).delivery,
    fleetLabelsOf: (name: string) => find(name).fleet,
    classesIn: (name: string): NamespaceClasses => find(name),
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
    delivery: metadata.annotations?.[DELIVERY_ANNOTATION],
    fleet: readFleetLabels(metadata.labels),
    isUnprotectedOnPurpose: isExcluded || metadata.labels?.[PROTECT_LABEL] === 'false',
  };
}
